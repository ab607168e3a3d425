package dev.sluice.api;

import io.avaje.jsonb.Json;

/**
 * The answer to a request that the daemon cannot or will not carry out.
 *
 * @param error one sentence with the remedy
 */
@Json
public record Failure(String error) {
  /** How the sentence begins when a daemon is older than the command that asks it. */
  public static final String UNKNOWN = "the daemon knows no request";

  /** How the sentence begins when somebody asks why of an object that does not exist. */
  public static final String ABSENT = "the daemon has no ";

  /** How the sentence begins when a command names an instance that does not exist. */
  public static final String NO_INSTANCE = "there is no vrrp_instance ";

  /** How the sentence begins when a command expected another generation. */
  private static final String CONFLICT = "the active generation is ";

  /** The answer to a command that expected another generation than the active one. */
  public static Failure conflict(long active, long expected) {
    return new Failure(
        CONFLICT + active + ", not " + expected + ": read the status again; nothing was changed");
  }

  /** Whether a command expected another generation. */
  public boolean isConflict() {
    return error.startsWith(CONFLICT);
  }

  /** Whether a command names an instance that does not exist; asking again does not help. */
  public boolean noInstance() {
    return error.startsWith(NO_INSTANCE);
  }

  /** Whether the object that was asked for does not exist. */
  public boolean absent() {
    return error.startsWith(ABSENT);
  }

  /** Whether the daemon does not know the request: it is an older one. */
  public boolean unknown() {
    return error.startsWith(UNKNOWN);
  }
}
