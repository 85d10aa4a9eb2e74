"""The static site: the whole program in a web worker, without threads, sockets or processes."""
