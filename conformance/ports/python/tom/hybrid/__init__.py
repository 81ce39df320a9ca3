"""The codecs and the cryptography of the chapters "Hybrid encryption" and "Letters"."""
