package dev.sluice.api;

import org.jspecify.annotations.Nullable;

/** The answer to a request that changes something. HTTP sends a refusal as status 409. */
public interface ChangeAnswer {
  /** Why the change was not made; null: it was, or a dry run found it possible. */
  @Nullable String refusal();
}
