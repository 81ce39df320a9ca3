"""The codecs of what applications build on messages (chapters "Ports", "Streams", "Services and grants", "Files")."""
