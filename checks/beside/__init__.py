"""ToM beside its peers."""
