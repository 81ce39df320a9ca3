"""What turns an order of a situation into the use of one door."""
