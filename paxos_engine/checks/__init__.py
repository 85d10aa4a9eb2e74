"""Safety checks: streaming verifiers of the Paxos invariants over a trace."""
