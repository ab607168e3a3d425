package dev.sluice.api;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * The answer to a request that the daemon cannot or will not carry out.
 *
 * @param error one sentence with the remedy
 * @param code the kind of failure, for programs; absent for other kinds, and from older daemons
 */
@Json
public record Failure(String error, @Nullable Code code) {
  // Released commands recognize failures by these first words, so the words must not change.
  public static final String UNKNOWN = "the daemon knows no request";
  public static final String ABSENT = "the daemon has no ";
  public static final String NO_INSTANCE = "there is no vrrp_instance ";
  private static final String CONFLICT = "the active generation is ";

  /** The kinds of failure that a program may have to tell apart. */
  public enum Code implements OpenEnum {
    UNKNOWN_REQUEST,
    NOT_FOUND,
    UNKNOWN_INSTANCE,
    GENERATION_CONFLICT,
    FORCE_REQUIRED,
    NOT_DRAINED,
    UNRECOGNIZED
  }

  /** A failure without a code. */
  public Failure(String error) {
    this(error, null);
  }

  /** The answer to a request that this version does not know; the details follow a blank. */
  public static Failure unknownRequest(String details) {
    return new Failure(UNKNOWN + " " + details, Code.UNKNOWN_REQUEST);
  }

  /** The answer to a question about an object that does not exist, such as "service 'web'". */
  public static Failure notFound(String object) {
    return new Failure(ABSENT + object, Code.NOT_FOUND);
  }

  /**
   * The answer to a command for an instance that does not exist; the details begin with its name.
   */
  public static Failure unknownInstance(String details) {
    return new Failure(NO_INSTANCE + details, Code.UNKNOWN_INSTANCE);
  }

  /** The answer to a command that expected another generation than the active one. */
  public static Failure conflict(long active, long expected) {
    return new Failure(
        CONFLICT + active + ", not " + expected + ": read the status again; nothing was changed",
        Code.GENERATION_CONFLICT);
  }

  /** Whether a command expected another generation. */
  public boolean isConflict() {
    return is(Code.GENERATION_CONFLICT, CONFLICT);
  }

  /** Whether a command names an instance that does not exist; asking again does not help. */
  public boolean noInstance() {
    return is(Code.UNKNOWN_INSTANCE, NO_INSTANCE);
  }

  /** Whether the object that was asked for does not exist. */
  public boolean absent() {
    return is(Code.NOT_FOUND, ABSENT);
  }

  /** Whether the daemon does not know the request, because it is older than the command. */
  public boolean unknown() {
    return is(Code.UNKNOWN_REQUEST, UNKNOWN);
  }

  /** An older daemon sends no code, so its first words decide. */
  private boolean is(Code wanted, String firstWords) {
    return code == null ? error.startsWith(firstWords) : code == wanted;
  }
}
