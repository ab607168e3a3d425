package dev.sluice.api.request;

import dev.sluice.api.Failure;

/** A request has a verb that this version does not know. */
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
