"""The network layer: the datagram codec, and the pumps that send and receive over UDP."""
