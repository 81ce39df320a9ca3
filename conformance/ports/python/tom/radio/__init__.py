"""A mesh: envelopes over a shared channel with small packets (chapters "Radio" and "Sleep")."""
