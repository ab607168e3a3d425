package dev.sluice.api;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * An error response: the daemon cannot or will not carry out the request.
 *
 * @param error one sentence that says what is wrong and how to fix it
 * @param code the kind of failure, for programs; absent if the failure is of no particular kind,
 *     and in responses of older daemons
 */
@Json
public record Failure(String error, @Nullable Code code) {
  // The CLI of released versions recognizes failures by these message prefixes, so the prefixes
  // must not change.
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

  /** Creates a failure without a code. */
  public Failure(String error) {
    this(error, null);
  }

  /**
   * Returns the failure for a request that this version does not know. The details are appended to
   * the message.
   */
  public static Failure unknownRequest(String details) {
    return new Failure(UNKNOWN + " " + details, Code.UNKNOWN_REQUEST);
  }

  /**
   * Returns the failure for a request about an object that does not exist, such as "service 'web'".
   */
  public static Failure notFound(String object) {
    return new Failure(ABSENT + object, Code.NOT_FOUND);
  }

  /**
   * Returns the failure for a command that names an unknown VRRP instance. The details must begin
   * with the instance's name.
   */
  public static Failure unknownInstance(String details) {
    return new Failure(NO_INSTANCE + details, Code.UNKNOWN_INSTANCE);
  }

  /**
   * Returns the failure for a command that expected another generation than the active one. The
   * generation counts the accepted configuration changes.
   */
  public static Failure conflict(long active, long expected) {
    return new Failure(
        CONFLICT + active + ", not " + expected + ": read the status again; nothing was changed",
        Code.GENERATION_CONFLICT);
  }

  /** Returns whether the command expected another generation than the active one. */
  public boolean isConflict() {
    return is(Code.GENERATION_CONFLICT, CONFLICT);
  }

  /**
   * Returns whether the command names a VRRP instance that does not exist, so that a retry does not
   * help.
   */
  public boolean isUnknownInstance() {
    return is(Code.UNKNOWN_INSTANCE, NO_INSTANCE);
  }

  /** Returns whether the requested object does not exist. */
  public boolean isNotFound() {
    return is(Code.NOT_FOUND, ABSENT);
  }

  /**
   * Returns whether the daemon does not know the request, because the daemon is older than the CLI.
   */
  public boolean isUnknownRequest() {
    return is(Code.UNKNOWN_REQUEST, UNKNOWN);
  }

  /**
   * Compares the code, or the message prefix if the failure comes from an older daemon that sends
   * no code.
   */
  private boolean is(Code wanted, String messagePrefix) {
    return code == null ? error.startsWith(messagePrefix) : code == wanted;
  }
}
