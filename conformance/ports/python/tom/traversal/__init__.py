"""Hole punching (chapter "NAT traversal")."""
