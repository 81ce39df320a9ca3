"""The codecs and the cryptography of the chapter "Hybrid encryption"."""
