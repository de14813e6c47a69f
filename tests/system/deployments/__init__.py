"""One scenario against one service, in every deployment."""
