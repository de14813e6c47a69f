"""What each instance stores and computes as a cluster grows."""
