"""A mesh: envelopes over a shared channel with small packets (chapter "Radio")."""
