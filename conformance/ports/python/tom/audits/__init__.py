"""The chapter "Audits"."""
