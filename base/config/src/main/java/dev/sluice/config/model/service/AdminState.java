package dev.sluice.config.model.service;

/** What an operator asks of a real server while the daemon runs, whatever its checks say. */
public enum AdminState {
  /** It keeps its connections and gets no new ones. */
  DRAIN,
  /** As {@link #DRAIN}, and nothing checks it: people work on it. */
  MAINTENANCE,
  /** It gets nobody, and its connections are reset. */
  ENDED,
  /** It is not in the table: its connections end as those of a removed server. */
  LEFT
}
