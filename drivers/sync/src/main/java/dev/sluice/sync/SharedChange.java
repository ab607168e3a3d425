package dev.sluice.sync;

import org.jspecify.annotations.Nullable;

/**
 * The last change of one item of the runtime overrides.
 *
 * @param value as the director writes it; null: the override has ended (a tombstone)
 * @param author who made it, and on which director
 */
public record SharedChange(
    Item item, @Nullable String value, ChangeVersion version, String author) {
  /** What can be changed independently of the rest. */
  public enum Aspect {
    /** Added or removed. */
    PRESENCE,
    WEIGHT,
    /** Drained, or in maintenance. */
    ADMIN
  }

  /**
   * What a change is about.
   *
   * @param site whose directors apply it; empty: those without a site; or {@link #ANY}
   * @param service as {@code 192.0.2.10:80/tcp}; {@link #ANY}: each one that has the server
   * @param real a server's address and port; empty: the service itself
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

    /** Its server or service, for messages. */
    public String subject() {
      return real.isEmpty() ? service : isOfAnyService() ? real : real + " of " + service;
    }
  }

  /** Whether this one wins over another. */
  public boolean beats(SharedChange other) {
    return version.compareTo(other.version) > 0;
  }
}
