"""Races two operations of real clients and judges the lake that they leave (../README.md)."""
