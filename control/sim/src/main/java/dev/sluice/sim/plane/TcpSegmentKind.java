package dev.sluice.sim.plane;

/**
 * The kind of TCP segment that a simulated client sends. For a UDP service, each kind is treated as
 * a plain datagram.
 */
public enum TcpSegmentKind {
  SYN,
  DATA,
  FIN,
  RST
}
