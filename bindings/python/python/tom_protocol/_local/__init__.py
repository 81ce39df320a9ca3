"""The backend whose node is another program, reached over its local API (`drivers/node/api/README.md`)."""
