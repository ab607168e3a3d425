package dev.sluice.bench.takeover;

/**
 * A service as the benchmark's clients see it: the properties that a {@link Client} validates in
 * each response. A {@link Tally} counts the requests of each target.
 */
interface Target {
  /** Whether a server learns the client's address and port. */
  boolean showsClient();

  /** Whether all connections of a client must reach the same server. */
  boolean isPersistent();

  /** The version of the PROXY header that a server must receive; 0: no header. */
  int proxyVersion();
}
