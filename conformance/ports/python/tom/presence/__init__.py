"""The chapter "Presence and the anchor"."""
