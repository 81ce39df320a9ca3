"""Requests of the application, in the vocabulary of the local API."""
