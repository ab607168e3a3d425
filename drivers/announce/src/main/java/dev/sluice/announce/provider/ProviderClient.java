package dev.sluice.announce.provider;

import dev.sluice.config.model.address.FloatingAddress;

/** The provider of one floating address. Its calls block, and come one at a time. */
public interface ProviderClient {
  /** Makes a call. Its failure is an answer, too. */
  ProviderAnswer call(ProviderCall call);

  /** Makes clients, without any I/O. */
  interface Factory {
    /** The client for a block. */
    ProviderClient open(FloatingAddress settings);
  }
}
