package dev.sluice.api.request;

import dev.sluice.api.Failure;

/**
 * Thrown when a request on the control socket names an operation that this version does not know,
 * typically because the command is newer than the daemon. The client gets {@link #failure} as the
 * response.
 */
public final class UnknownRequestException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final String details;

  UnknownRequestException(String details) {
    super(Failure.unknownRequest(details).error());
    this.details = details;
  }

  /** The answer to that request. */
  public Failure failure() {
    return Failure.unknownRequest(details);
  }
}
