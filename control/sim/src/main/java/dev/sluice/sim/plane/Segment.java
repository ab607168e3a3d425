package dev.sluice.sim.plane;

/** What a client sends. For a UDP service each of them is a datagram. */
public enum Segment {
  SYN,
  DATA,
  FIN,
  RST
}
