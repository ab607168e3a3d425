package dev.sluice.announce.provider;

/** What can be asked of the provider of a floating address. */
public enum ProviderCall {
  /** Who holds the address? Answered by {@link ProviderAnswer.Holder}. */
  READ,
  /** Move it here, and wait until that is done. */
  TAKE,
  /** Would the provider permit that? Changes nothing. */
  CHECK
}
