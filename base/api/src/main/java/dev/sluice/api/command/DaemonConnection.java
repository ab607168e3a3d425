package dev.sluice.api.command;

import dev.sluice.api.request.Request;

/** The way in which a command reaches its daemon. */
public interface DaemonConnection {
  /**
   * Sends a request, and waits for its response.
   *
   * @throws CommandException if the daemon cannot be reached, or answers with a failure
   */
  <T> T request(Request request, Class<T> responseType);
}
