"""The static site: the whole program in a web worker, without threads, sockets or processes.

A search yields between its steps, so that the screen goes on.

A graded file runs in the worker itself, through the grader's `Responder`. That changes the standard
library, so each file gets a new worker. The page ends a worker whose call does not return.
"""
