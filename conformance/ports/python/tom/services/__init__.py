"""What a node does in the chapters "Streams" and "Services and grants". Their codecs are in `above/`."""
