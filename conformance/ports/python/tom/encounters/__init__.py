"""Carrying envelopes between nodes that meet (chapter "Encounters")."""
