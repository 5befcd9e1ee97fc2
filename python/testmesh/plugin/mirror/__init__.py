"""Mirror mode: the mesh runs the tests that were collected here, with the packages that are installed here."""
