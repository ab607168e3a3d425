package dev.sluice.config.model.address;

import dev.sluice.config.model.script.Script;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A {@code floating_address} block: a cloud provider's address that sluice moves to the VRRP master
 * through the provider's API.
 *
 * @param instance the VRRP instance whose master should own the address
 * @param device the interface on which the instance configures the address, or null if it does not
 * @param serverId this director's ID at the provider, or null to ask the provider's metadata
 *     service
 * @param peerIds the IDs of the other directors; empty if they are unknown
 * @param interval the time between two polls of the provider while nothing changes
 * @param switchoverWait how long a former master waits for the provider to move the address
 */
public record FloatingAddress(
    InetAddress address,
    String instance,
    @Nullable String device,
    ProviderKind provider,
    @Nullable String serverId,
    List<String> peerIds,
    Duration interval,
    Duration switchoverWait,
    Access access) {
  public FloatingAddress {
    peerIds = List.copyOf(peerIds);
  }

  /**
   * A provider account. Addresses with the same account share one rate limit and the provider's
   * responses.
   */
  public record Account(
      String provider,
      @Nullable URI endpoint,
      @Nullable Path tokenFile,
      @Nullable String region,
      @Nullable Proxy proxy) {}

  /**
   * The HTTP proxy through which the provider's API is reached.
   *
   * @param url the proxy, as {@code http://HOST:PORT}
   * @param loginFile the file that contains {@code USER:PASSWORD}, or null if the proxy needs no
   *     login
   */
  public record Proxy(URI url, @Nullable Path loginFile) {}

  /**
   * Returns the provider account of this address. With the provider {@code command} the account is
   * unknown, so each such address gets its own.
   */
  public Account account() {
    String name =
        switch (provider) {
          case HETZNER, HETZNER_ALIAS -> "hetzner";
          case AWS_PRIVATE, AWS_ELASTIC, AWS_ROUTE -> "aws";
          case DIGITALOCEAN -> "digitalocean";
          case COMMAND -> Addresses.text(address);
        };
    return new Account(
        name, access.endpoint(), access.tokenFile(), access.region(), access.proxy());
  }

  /** Who moves the address, and which kind of address it is there. */
  public enum ProviderKind {
    HETZNER,
    HETZNER_ALIAS,
    AWS_PRIVATE,
    AWS_ELASTIC,
    AWS_ROUTE,
    DIGITALOCEAN,
    COMMAND;

    /** Whether the permission to move an address can be tested without moving it. */
    public boolean hasDryRun() {
      return switch (this) {
        case HETZNER, HETZNER_ALIAS, AWS_ELASTIC, AWS_ROUTE -> true;
        case AWS_PRIVATE, DIGITALOCEAN, COMMAND -> false;
      };
    }

    /** Returns the spelling in the configuration file. */
    public String keyword() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The settings for reaching the provider. A null or empty component has its default value or does
   * not apply.
   *
   * @param endpoint the base URL of the API
   * @param proxy the HTTP proxy, or null to take it from the environment
   * @param metadata the base URL of the metadata service
   * @param privateAddress the private address with which an Elastic IP is associated
   */
  public record Access(
      @Nullable Path tokenFile,
      @Nullable URI endpoint,
      @Nullable Proxy proxy,
      @Nullable URI metadata,
      @Nullable String region,
      List<String> routeTables,
      @Nullable InetAddress privateAddress,
      @Nullable Script command) {
    public Access {
      routeTables = List.copyOf(routeTables);
    }
  }
}
