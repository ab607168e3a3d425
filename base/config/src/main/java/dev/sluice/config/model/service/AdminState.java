package dev.sluice.config.model.service;

/**
 * The administrative state that an operator sets for a real server at runtime. It takes precedence
 * over the results of the server's health checks.
 */
public enum AdminState {
  /** The server keeps its connections and gets no new ones. */
  DRAIN,
  /**
   * Like {@link #DRAIN}, but the server's health checks are suspended too, because people are
   * working on it.
   */
  MAINTENANCE,
  /** The server gets no new connections, and its existing connections are reset. */
  ENDED,
  /**
   * The server is taken out of the table, and its connections end like those of a removed server.
   */
  LEFT
}
