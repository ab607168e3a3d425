package dev.sluice.api.problem;

import dev.sluice.linux.Addresses;
import io.avaje.jsonb.Json;
import java.net.InetAddress;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The object that a problem is about, such as a service, a real server or a peer.
 *
 * @param id the identifier that commands accept, such as {@code 192.0.2.10:80/tcp}; empty for the
 *     director itself
 * @param name the name of a service, a server or a peer; null if it has none
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record Subject(Kind kind, String id, @Nullable String name) {
  /** The subject of problems that concern the director as a whole. */
  public static final Subject DIRECTOR = of(Kind.DIRECTOR, "");

  /** The type of a subject. */
  public enum Kind {
    DIRECTOR,
    SERVICE,
    SERVER,
    ADDRESS,
    INSTANCE,
    PEER,
    SITE,
    INTERFACE,
    /** A session of BFD, BGP or OSPF. */
    SESSION,
    SCRIPT,
    FILE,
    /** A sysctl, a keyword, or a faulty line of the configuration. */
    SETTING,
    /** A DNS name or a file that lists real servers. */
    SOURCE,
    KUBERNETES_SERVICE,
    THREAD,
    /** A kind that a later version has added. */
    UNKNOWN;

    /** Returns the name of this kind in JSON. */
    @Json.Value
    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the kind with this wire name, or {@link #UNKNOWN} if there is none. */
    public static Kind of(String wireName) {
      for (Kind kind : values()) {
        if (kind.wireName().equals(wireName)) {
          return kind;
        }
      }
      return UNKNOWN;
    }
  }

  /** Returns a subject that has an ID but no name. */
  public static Subject of(Kind kind, String id) {
    return new Subject(kind, id, null);
  }

  /** Returns the subject for a virtual address. */
  public static Subject address(InetAddress address) {
    return of(Kind.ADDRESS, Addresses.text(address));
  }

  /**
   * Returns the subject for a tracker of VRRP instances, given its kind and name as in the status.
   */
  public static Subject tracker(String kind, String name) {
    return of(Kind.SETTING, "track_" + kind + " " + name);
  }

  /** Returns the subject for another director. */
  public static Subject peer(InetAddress address, @Nullable String name) {
    return new Subject(Kind.PEER, Addresses.text(address), name);
  }
}
