"""The codecs, the roster and the hashes of the chapters "Groups" and "Topics"."""
