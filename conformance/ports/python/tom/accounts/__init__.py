"""The chapter "Accounts and roles"."""
