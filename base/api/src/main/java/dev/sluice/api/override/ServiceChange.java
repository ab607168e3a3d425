package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * A change of the running services, made without editing the configuration file. It overrides the
 * file until it is reset, or until the file drops its object.
 *
 * @param operation the kind of change, which determines the fields that apply
 * @param service a name, an address with or without port and protocol, or {@code fwmark 7}; null:
 *     every service that has the server; of {@code block}: all services
 * @param real a server's name, or its address with or without port; null: every server of the
 *     service
 * @param weight of {@code set} and {@code add}
 * @param deadlineSeconds of {@code drain}: the time until {@code then}; of {@code block}: until it
 *     expires; null: none
 * @param then of {@code drain} with a deadline: what becomes of connections that are left; {@code
 *     keep}, {@code reset}, or {@code drop}: as if the server was removed
 * @param block of {@code add} without a server: a {@code virtual_server} block in the
 *     configuration's language
 * @param name of {@code add} with a server: its name; null: none
 * @param keep of {@code drain} and {@code maintenance}: refused if fewer servers would get the new
 *     clients of a service; null: never
 * @param network of {@code block} and {@code unblock}: an address, or {@code ADDRESS/LENGTH}
 * @param force of {@code block}: also if the network contains a director, a real server or
 *     everybody. False is kept as null, since an older daemon refuses the field
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServiceChange(
    Operation operation,
    @Nullable String service,
    @Nullable String real,
    @Nullable Integer weight,
    @Nullable Long deadlineSeconds,
    @Nullable Then then,
    @Nullable String block,
    @Nullable String name,
    @Nullable Integer keep,
    @Nullable String network,
    @Nullable Boolean force) {

  public ServiceChange {
    force = Boolean.TRUE.equals(force) ? force : null;
  }

  /** Whatever is left. */
  public ServiceChange(
      Operation operation,
      @Nullable String service,
      @Nullable String real,
      @Nullable Integer weight,
      @Nullable Long deadlineSeconds,
      @Nullable Then then,
      @Nullable String block,
      @Nullable String name) {
    this(operation, service, real, weight, deadlineSeconds, then, block, name, null, null, null);
  }

  /** The same, if it leaves so many servers; null: whatever it leaves. */
  public ServiceChange keeping(@Nullable Integer servers) {
    return new ServiceChange(
        operation,
        service,
        real,
        weight,
        deadlineSeconds,
        then,
        block,
        name,
        servers,
        network,
        force);
  }

  /** Without a name. */
  public ServiceChange(
      Operation operation,
      @Nullable String service,
      @Nullable String real,
      @Nullable Integer weight,
      @Nullable Long deadlineSeconds,
      @Nullable Then then,
      @Nullable String block) {
    this(operation, service, real, weight, deadlineSeconds, then, block, null);
  }

  /** The kind of change. */
  public enum Operation {
    /** Another weight. */
    SET,
    /** No new connections; the present ones go on. */
    DRAIN,
    /** The same, and nothing checks the server. */
    MAINTENANCE,
    /** The end of both. */
    UNDRAIN,
    /** A server, configured as the service's first one; or a service. */
    ADD,
    /** No such server, or no such service. */
    REMOVE,
    /** As the file says. */
    RESET,
    /** No new connections from a network; the present ones go on. */
    BLOCK,
    /** The end of that. */
    UNBLOCK;

    /** The word in JSON. */
    @Json.Value
    public String word() {
      return name().toLowerCase(java.util.Locale.ROOT);
    }
  }

  /** What becomes of the connections that a deadline finds. */
  public enum Then {
    /** They go on. */
    KEEP,
    /** Their clients are reset. */
    RESET,
    /** As those of a server that is removed. */
    DROP;

    /** The word in JSON. */
    @Json.Value
    public String word() {
      return name().toLowerCase(java.util.Locale.ROOT);
    }
  }

  /**
   * A block.
   *
   * @param service null: all
   * @param seconds until it expires; null: it does not
   */
  public static ServiceChange block(
      String network, @Nullable String service, @Nullable Long seconds, boolean force) {
    return new ServiceChange(
        Operation.BLOCK, service, null, null, seconds, null, null, null, null, network, force);
  }

  /** The end of a network's block in one service; null: of all its blocks. */
  public static ServiceChange unblock(String network, @Nullable String service) {
    return new ServiceChange(
        Operation.UNBLOCK, service, null, null, null, null, null, null, null, network, null);
  }

  /** A change of a server that needs no more than its name. */
  public static ServiceChange of(
      Operation operation, @Nullable String service, @Nullable String real) {
    return new ServiceChange(operation, service, real, null, null, null, null);
  }

  /** Returns a change that sets the weight of the matching real servers. */
  public static ServiceChange setWeight(
      @Nullable String service, @Nullable String real, int weight) {
    return new ServiceChange(Operation.SET, service, real, weight, null, null, null);
  }
}
