"""The ring (chapter "The ring"): how a first message reaches any node over links that already exist."""
