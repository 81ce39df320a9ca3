"""The simulated tables of MEASUREMENTS.md."""
