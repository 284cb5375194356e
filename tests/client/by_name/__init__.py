"""Random histories of merges and undos, against a model that knows only what docs/branches.md says."""
