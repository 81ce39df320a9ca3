"""One table of situations, run against each way to use a node. See README.md."""
