"""Seeded random histories of served lakes, checked against a model; see ../README.md."""
