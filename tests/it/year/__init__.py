"""A year in an office. `__main__` describes it."""
