"""Runs real nodes behind NATs made of network namespaces and nftables. See README.md."""
