package dev.sluice.api.problem;

import dev.sluice.linux.Addresses;
import io.avaje.jsonb.Json;
import java.net.InetAddress;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * What a problem is about.
 *
 * @param id as commands take it: {@code 192.0.2.10:80/tcp}; empty: the director as a whole
 * @param name of a service, a server or a peer; null: it has none
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record Subject(Kind kind, String id, @Nullable String name) {
  /** The director as a whole. */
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
    /** A kind of a later version. */
    UNKNOWN;

    /** The word in JSON. */
    @Json.Value
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** The kind with this word. */
    public static Kind of(String word) {
      for (Kind kind : values()) {
        if (kind.word().equals(word)) {
          return kind;
        }
      }
      return UNKNOWN;
    }
  }

  /** A subject without a name. */
  public static Subject of(Kind kind, String id) {
    return new Subject(kind, id, null);
  }

  /** A virtual address. */
  public static Subject address(InetAddress address) {
    return of(Kind.ADDRESS, Addresses.text(address));
  }

  /** A tracker of VRRP instances, by the kind and name that the status gives it. */
  public static Subject tracker(String kind, String name) {
    return of(Kind.SETTING, "track_" + kind + " " + name);
  }

  /** Another director. */
  public static Subject peer(InetAddress address, @Nullable String name) {
    return new Subject(Kind.PEER, Addresses.text(address), name);
  }
}
