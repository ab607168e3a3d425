package dev.sluice.sync;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The last change of one runtime override, such as a server's weight or drain, which directors
 * replicate to each other. A {@link SharedChangeSet} keeps the winning change of each item.
 *
 * @param value the new value, as the director encodes it; null if the override has ended (a
 *     tombstone)
 * @param author who made the change, and on which director
 * @param terms the conditions of the command.
 */
public record SharedChange(
    Item item, @Nullable String value, SharedChangeVersion version, String author, Terms terms) {
  /** Creates a change without terms. */
  public SharedChange(
      Item item, @Nullable String value, SharedChangeVersion version, String author) {
    this(item, value, version, author, Terms.NONE);
  }

  /**
   * The conditions of an operator's command that reach beyond the changed item itself.
   *
   * @param covers the address or name that the operator typed, if the change also applies to the
   *     other ports of the server's address; otherwise empty
   * @param keep the number of healthy servers that the command promised to leave in each service
   *     ({@code --keep})
   * @param setAside whether this is the tombstone that cancels a change which would have broken
   *     such a promise
   * @param lastResort whether the drained server takes clients when the other servers have failed.
   *     It is no part of the value, because 0.4.0 expects it among the terms
   */
  public record Terms(String covers, int keep, boolean setAside, boolean lastResort) {
    /** The terms of a change that affects only its own item. */
    public static final Terms NONE = new Terms("", 0, false, false);
  }

  /**
   * A property of a service or server that can be overridden independently of the others. The
   * constants' names are sent to peers.
   */
  public enum Aspect {
    /** Whether the service or server was added or removed. */
    PRESENCE,
    WEIGHT,
    /** The administrative state: drained, or in maintenance. */
    ADMIN,
    /**
     * A block of client addresses. Older releases skip it, both on the wire and in the state
     * directory.
     */
    BLOCK,
    /**
     * The drain or maintenance of a server in all its services, with its exceptions, as one item.
     * 0.4.0 skips it, both on the wire and in the state directory.
     */
    COMPACT_DRAIN;

    /** Returns whether an item of this aspect is a drain or maintenance. */
    public boolean isDrain() {
      return this == ADMIN || this == COMPACT_DRAIN;
    }

    /** Returns whether an item of this aspect is about one service or server. */
    public boolean hasTarget() {
      return this != BLOCK && this != COMPACT_DRAIN;
    }
  }

  /**
   * The key of an override: which property of which service or server is changed, and at which
   * site.
   *
   * @param site the site whose directors apply the change; empty for directors without a site; or
   *     {@link #ANY}
   * @param service the service, such as {@code 192.0.2.10:80/tcp}, or {@link #ANY} for every
   *     service that has the server
   * @param real the server's address and port; empty for the service itself. For a client block, it
   *     is the blocked network. For a compact drain, it is what the operator has typed, a blank and
   *     the address.
   */
  public record Item(String site, String service, String real, Aspect aspect) {
    /** The wildcard that matches every site, or every service. */
    public static final String ANY = "*";

    /** Returns a copy of this item for another site. */
    public Item withSite(String newSite) {
      return new Item(newSite, service, real, aspect);
    }

    /** Returns a copy of this item for another service. */
    public Item withService(String newService) {
      return new Item(site, newService, real, aspect);
    }

    /** Returns whether the directors of the given site apply this item. */
    public boolean appliesAt(String siteName) {
      return site.equals(ANY) || site.equals(siteName);
    }

    /** Returns whether this item applies to every service. */
    public boolean isForAllServices() {
      return service.equals(ANY);
    }

    /** Returns whether this item is the drain or maintenance state of a server. */
    public boolean isServerDrain() {
      return aspect == Aspect.ADMIN && !real.isEmpty();
    }

    /**
     * Returns the server's address without the port, or an empty string if the item is about a
     * service.
     */
    public String host() {
      return real.substring(0, Math.max(0, real.lastIndexOf(':')));
    }

    /** Returns the item's server or service, formatted for messages. */
    public String subject() {
      return real.isEmpty() ? service : isForAllServices() ? real : real + " of " + service;
    }
  }

  /**
   * Returns the tombstone that cancels this change because it would break a {@code --keep} promise.
   * Every director computes the same tombstone. Its version is the immediate successor of this
   * change's version, so whatever replaces this change also replaces the tombstone.
   */
  public SharedChange toSetAsideTombstone() {
    // Versions are ordered by time, and then by origin as an unsigned number. So add 1 to the
    // origin, and carry into the time if it wraps to 0.
    long origin = version.origin() + 1;
    Map<Long, Long> seen = SharedChangeVersion.after(List.of(version), origin, 0).seen();
    var next = new SharedChangeVersion(version.millis() + (origin == 0 ? 1 : 0), origin, seen);
    return new SharedChange(item, null, next, author, new Terms(terms.covers, 0, true, false));
  }

  /**
   * The value of a client block that does not expire. The value of any other block is its end time,
   * in milliseconds since the epoch.
   */
  public static final String FOREVER = "forever";

  /**
   * Returns when the override has ended or will end, in milliseconds since the epoch. Returns
   * {@code Long.MAX_VALUE} if the override does not expire.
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
      return Long.MAX_VALUE; // a value format of a later release
    }
  }

  /**
   * Returns whether this change has a greater version than the other change, and so wins over it.
   */
  public boolean supersedes(SharedChange other) {
    return version.compareTo(other.version) > 0;
  }
}
