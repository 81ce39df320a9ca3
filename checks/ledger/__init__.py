"""Compares what senders were told with what programs got. See README.md."""
