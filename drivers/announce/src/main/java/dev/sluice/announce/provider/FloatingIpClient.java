package dev.sluice.announce.provider;

import dev.sluice.config.model.address.FloatingAddress;

/**
 * A client of a cloud provider's API, for one floating IP. The {@code floating} plugin implements
 * it for HTTP APIs, and the daemon for scripts. Calls block, so the daemon makes each on a separate
 * thread, one at a time.
 */
public interface FloatingIpClient {
  /** Performs an operation. A failure is returned as {@link FloatingIpResponse.Refused}. */
  FloatingIpResponse call(FloatingIpOperation call);

  /** Makes clients, without any I/O. */
  interface Factory {
    /** Creates the client for one configured floating IP. */
    FloatingIpClient open(FloatingAddress settings);
  }
}
