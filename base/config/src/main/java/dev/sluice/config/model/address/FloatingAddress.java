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
 * {@code floating_address}: an address that a provider moves by an API call.
 *
 * @param instance the VRRP instance whose master is to hold it
 * @param device the interface on which that instance puts it; null: it does not have it
 * @param serverId this director's ID at the provider; null: its metadata service knows
 * @param peerIds the IDs of the other directors; empty: they are not known
 * @param interval between two questions to the provider, while nothing happens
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

  /** Blocks with the same account share a rate limit, and the provider's answers. */
  public record Account(
      String provider,
      @Nullable URI endpoint,
      @Nullable Path tokenFile,
      @Nullable String region,
      @Nullable Proxy proxy) {}

  /**
   * The HTTP proxy that leads to the API.
   *
   * @param url {@code http://HOST:PORT}
   * @param loginFile holds {@code USER:PASSWORD}; null: the proxy needs no login
   */
  public record Proxy(URI url, @Nullable Path loginFile) {}

  /** Its account. Nothing is known of a command's, so each has its own. */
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

    /** As the configuration writes it. */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * How the provider is reached. What is null or empty has its default, or does not apply.
   *
   * @param endpoint the base of the API
   * @param proxy null: the environment decides
   * @param metadata the base of the metadata service
   * @param privateAddress to which an Elastic IP leads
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
