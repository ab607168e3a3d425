package dev.sluice.api.request;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import org.jspecify.annotations.Nullable;

/**
 * The daemon's single entry point for requests. The daemon implements it, and both the control
 * socket and the HTTP server call it, concurrently, on the threads that serve their clients. A call
 * may block until the response is ready.
 */
@FunctionalInterface
public interface DaemonApi {
  /**
   * Handles a request. If that is not possible, the response is a {@link Failure}. Any thread may
   * call this method.
   *
   * @param network the kernel's ID of the network namespace in which the daemon must run, or null
   *     for any
   */
  Answer handle(Request request, @Nullable String network);

  /**
   * Handles a request without waiting for the other directors, so the cluster-wide client rates in
   * the response may be incomplete.
   */
  default Answer handleLocally(Request request, @Nullable String network) {
    return handle(request, network);
  }
}
