package dev.sluice.sync;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The last change of one item of the runtime overrides.
 *
 * @param value as the director writes it; null: the override has ended (a tombstone)
 * @param author who made it, and on which director
 * @param terms released versions neither read them nor pass them on
 */
public record SharedChange(
    Item item, @Nullable String value, ChangeVersion version, String author, Terms terms) {
  /** One without terms. */
  public SharedChange(Item item, @Nullable String value, ChangeVersion version, String author) {
    this(item, value, version, author, Terms.NONE);
  }

  /**
   * What an order says beyond its own item.
   *
   * @param covers the address or name that the operator typed, if the change also applies to other
   *     ports of its server's address; else empty
   * @param keep the healthy servers that it promised to leave in each service
   * @param setAside it is the tombstone of a change that would have broken such a promise
   */
  public record Terms(String covers, int keep, boolean setAside) {
    /** Of a change that is about its item only. */
    public static final Terms NONE = new Terms("", 0, false);
  }

  /** What can be changed independently of the rest. */
  public enum Aspect {
    /** Added or removed. */
    PRESENCE,
    WEIGHT,
    /** Drained, or in maintenance. */
    ADMIN,
    /** Blocked clients. Released versions skip it, on the wire and in the state directory. */
    BLOCK
  }

  /**
   * What a change is about.
   *
   * @param site whose directors apply it; empty: those without a site; or {@link #ANY}
   * @param service as {@code 192.0.2.10:80/tcp}; {@link #ANY}: each one that has the server
   * @param real a server's address and port; empty: the service itself; of a block: the network
   */
  public record Item(String site, String service, String real, Aspect aspect) {
    /** Every site, or every service. */
    public static final String ANY = "*";

    /** The same item of another site. */
    public Item at(String other) {
      return new Item(other, service, real, aspect);
    }

    /** The same item of another service. */
    public Item in(String other) {
      return new Item(site, other, real, aspect);
    }

    /** Whether the directors of a site apply it. */
    public boolean appliesAt(String other) {
      return site.equals(ANY) || site.equals(other);
    }

    /** Whether it is one for every service. */
    public boolean isOfAnyService() {
      return service.equals(ANY);
    }

    /** Whether it is the drain or maintenance of a server. */
    public boolean isServerDrain() {
      return aspect == Aspect.ADMIN && !real.isEmpty();
    }

    /** Its server's address, without the port; empty: it is about a service. */
    public String host() {
      return real.substring(0, Math.max(0, real.lastIndexOf(':')));
    }

    /** Its server or service, for messages. */
    public String subject() {
      return real.isEmpty() ? service : isOfAnyService() ? real : real + " of " + service;
    }
  }

  /**
   * The tombstone that sets this change aside. Every director makes the same one. Its version is
   * the very next, so whatever replaces this change replaces the tombstone, too.
   */
  public SharedChange setAside() {
    long origin = version.origin() + 1;
    Map<Long, Long> seen = ChangeVersion.after(List.of(version), origin, 0).seen();
    var next = new ChangeVersion(version.millis() + (origin == 0 ? 1 : 0), origin, seen);
    return new SharedChange(item, null, next, author, new Terms(terms.covers, 0, true));
  }

  /**
   * The value of a block that does not expire. Any other is its end, in milliseconds since 1970.
   */
  public static final String FOREVER = "forever";

  /**
   * When its override has ended or will, in milliseconds since 1970; the maximum: not by itself.
   */
  public long endMillis() {
    if (value == null) {
      return version.millis();
    }
    try {
      return item.aspect == Aspect.BLOCK && !value.equals(FOREVER)
          ? Long.parseLong(value)
          : Long.MAX_VALUE;
    } catch (NumberFormatException _) {
      return Long.MAX_VALUE; // of a later version
    }
  }

  /** Whether this one wins over another. */
  public boolean beats(SharedChange other) {
    return version.compareTo(other.version) > 0;
  }
}
