"""The chapters "Hybrid encryption" and "Letters"."""
