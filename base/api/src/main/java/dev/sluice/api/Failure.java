package dev.sluice.api;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * An error response: the daemon cannot or will not carry out the request.
 *
 * @param error one sentence that says what is wrong and how to fix it
 * @param code the kind of failure, for programs; absent if the failure is of no particular kind
 */
@Json
public record Failure(String error, @Nullable Code code) {

  /** The kinds of failure that a program may have to tell apart. */
  public enum Code implements OpenEnum {
    UNKNOWN_REQUEST,
    NOT_FOUND,
    UNKNOWN_INSTANCE,
    GENERATION_CONFLICT,
    FORCE_REQUIRED,
    NOT_DRAINED,
    INCOMPLETE,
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
    return new Failure("the daemon knows no request " + details, Code.UNKNOWN_REQUEST);
  }

  /**
   * Returns the failure for a request about an object that does not exist, such as "service 'web'".
   */
  public static Failure notFound(String object) {
    return new Failure("the daemon has no " + object, Code.NOT_FOUND);
  }

  /**
   * Returns the failure for a command that names an unknown VRRP instance. The details must begin
   * with the instance's name.
   */
  public static Failure unknownInstance(String details) {
    return new Failure("there is no vrrp_instance " + details, Code.UNKNOWN_INSTANCE);
  }

  /**
   * Returns the failure for a command that expected another generation than the active one. The
   * generation counts the accepted configuration changes.
   */
  public static Failure conflict(long active, long expected) {
    return new Failure(
        "the active generation is "
            + active
            + ", not "
            + expected
            + ": read the status again; nothing was changed",
        Code.GENERATION_CONFLICT);
  }

  /** Returns the failure of a command whose preview no longer shows what it would do. */
  public static Failure outdatedPreview() {
    return new Failure(
        "the files or the active configuration have changed since the preview: request a new preview; nothing was changed",
        Code.GENERATION_CONFLICT);
  }

  /** Returns whether the command expected another generation than the active one. */
  public boolean isConflict() {
    return code == Code.GENERATION_CONFLICT;
  }

  /**
   * Returns whether the command names a VRRP instance that does not exist, so that a retry does not
   * help.
   */
  public boolean isUnknownInstance() {
    return code == Code.UNKNOWN_INSTANCE;
  }

  /** Returns whether the requested object does not exist. */
  public boolean isNotFound() {
    return code == Code.NOT_FOUND;
  }

  /**
   * Returns whether the daemon does not know the request, because the daemon is older than the CLI.
   */
  public boolean isUnknownRequest() {
    return code == Code.UNKNOWN_REQUEST;
  }
}
