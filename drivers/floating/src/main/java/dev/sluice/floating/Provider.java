package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer;

/** One address at its provider. */
interface Provider {
  ProviderAnswer.Holder holder() throws Refusal;

  /** Moves the address here, and returns when the provider says that it has. */
  void take() throws Refusal;

  /** Fails if {@link #take} would not be permitted, as far as the provider can tell. */
  void checkPermission() throws Refusal;
}
