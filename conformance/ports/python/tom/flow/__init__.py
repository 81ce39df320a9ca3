"""The chapters "Shares and flow control" and "Order", and the sender of "Slowing strangers"."""
