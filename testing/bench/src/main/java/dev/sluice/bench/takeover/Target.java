package dev.sluice.bench.takeover;

/** What clients expect of a service. A {@link Tally} counts the requests of each one. */
interface Target {
  /** Whether a server learns the client's address and port. */
  boolean showsClient();

  /** Whether all connections of a client must reach the same server. */
  boolean isPersistent();

  /** The version of the PROXY header that a server must receive; 0: no header. */
  int proxyVersion();
}
