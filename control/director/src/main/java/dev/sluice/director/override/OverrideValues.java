package dev.sluice.director.override;

import dev.sluice.api.input.Names;
import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.Site;
import dev.sluice.director.event.ServerNames;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The values of shared changes, by aspect. They come from peers, so they are parsed strictly.
 *
 * <pre>
 * PRESENCE  removed | added [NAME] (a server) | the block (a service)
 * WEIGHT    5
 * ADMIN     maintenance | drain [DEADLINE keep|reset|drop]
 * BLOCK     forever | its end, in milliseconds since 1970
 * </pre>
 */
public final class OverrideValues {
  static final String REMOVED = "removed";
  private static final String ADDED = "added";

  private OverrideValues() {}

  /** One aspect of an override; null: it is as the file says. */
  public static @Nullable String of(@Nullable ServiceOverride o, Aspect aspect) {
    if (o == null) {
      return null;
    }
    Then then = o.then();
    return switch (aspect) {
      case BLOCK -> null;
      case WEIGHT -> o.weight() == null ? null : o.weight().toString();
      case ADMIN -> then == null ? o.admin() : o.admin() + " " + o.deadline() + " " + then.word();
      case PRESENCE -> {
        if (!o.added()) {
          yield o.removed() ? REMOVED : null;
        }
        yield o.real() == null ? o.block() : o.name() == null ? ADDED : ADDED + " " + o.name();
      }
    };
  }

  /**
   * An override with another value of one aspect.
   *
   * @param before null: there is none
   * @return null: nothing is left of it
   * @throws IllegalArgumentException the value is not valid
   */
  static @Nullable ServiceOverride with(
      @Nullable ServiceOverride before, Item item, @Nullable String value, Instant since) {
    Map<Aspect, @Nullable String> values = new EnumMap<>(Aspect.class);
    for (Aspect aspect : Aspect.values()) {
      values.put(aspect, aspect == item.aspect() ? value : of(before, aspect));
    }
    if (values.values().stream().allMatch(Objects::isNull)) {
      return null;
    }
    boolean isService = item.real().isEmpty();
    String presence = values.get(Aspect.PRESENCE);
    boolean added = presence != null && !presence.equals(REMOVED);
    Admin admin = admin(values.get(Aspect.ADMIN));
    return new ServiceOverride(
        item.service(),
        isService ? null : item.real(),
        weight(values.get(Aspect.WEIGHT)),
        admin.word,
        since.truncatedTo(ChronoUnit.SECONDS).toString(),
        admin.deadline,
        admin.then,
        added,
        REMOVED.equals(presence),
        added && isService ? presence : null,
        presence != null && added && !isService ? name(presence) : null);
  }

  private record Admin(@Nullable String word, @Nullable String deadline, @Nullable Then then) {}

  private static Admin admin(@Nullable String value) {
    if (value == null || value.equals("drain") || value.equals("maintenance")) {
      return new Admin(value, null, null);
    }
    String[] words = value.split(" ", -1);
    for (Then then : Then.values()) {
      if (words.length == 3 && words[0].equals("drain") && words[2].equals(then.word())) {
        try {
          return new Admin(words[0], Instant.parse(words[1]).toString(), then);
        } catch (DateTimeParseException _) {
          break;
        }
      }
    }
    throw invalid(value);
  }

  private static @Nullable Integer weight(@Nullable String value) {
    if (value != null
        && !(value.matches("0|[1-9][0-9]{0,9}") && Long.parseLong(value) <= Integer.MAX_VALUE)) {
      throw invalid(value);
    }
    return value == null ? null : Integer.valueOf(value);
  }

  private static @Nullable String name(String presence) {
    if (presence.equals(ADDED)) {
      return null;
    }
    String name = presence.substring(presence.indexOf(' ') + 1);
    if (!presence.equals(ADDED + " " + name) || ObjectNames.fault(name) != null) {
      throw invalid(presence);
    }
    return name;
  }

  private static IllegalArgumentException invalid(String value) {
    return new IllegalArgumentException(
        Names.quoted(value) + " is not a value that this version knows");
  }

  /** Whether an item names its site, service and server as a director does. */
  public static boolean isValid(Item item) {
    if (item.aspect() == Aspect.BLOCK) {
      return BlockEditor.isValid(item);
    }
    boolean ofServer = !item.real().isEmpty();
    boolean mayBeWide = ofServer && item.aspect() == Aspect.ADMIN;
    boolean everywhere = item.site().equals(Item.ANY);
    if (everywhere ? !mayBeWide : !(item.site().isEmpty() || Site.isName(item.site()))) {
      return false;
    }
    try {
      if (ofServer) {
        InetSocketAddress server = ServiceNames.endpoint(item.real(), 0);
        if (!Addresses.endpoint(server.getAddress(), server.getPort()).equals(item.real())) {
          return false;
        }
      }
      return item.isOfAnyService()
          ? everywhere
          : ServiceNames.key(item.service()).toString().equals(item.service())
              && (ofServer || item.aspect() != Aspect.WEIGHT);
    } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
      return false;
    }
  }

  /** A change in words; without the text of a block, which may have passwords. */
  public static String text(SharedChange change, NameLookup names) {
    if (change.terms().setAside()) {
      return "the change of "
          + label(change.item(), names)
          + " ("
          + change.author()
          + "), cancelled because of --keep,";
    }
    String value = change.value();
    String what =
        switch (change.item().aspect()) {
          case ADMIN ->
              value == null ? "undrain" : value.startsWith("drain") ? "drain" : "maintenance";
          case WEIGHT ->
              value == null
                  ? "reset of the weight"
                  : "weight " + (value.matches("[0-9]{1,10}") ? value : Names.quoted(value));
          case BLOCK -> value == null ? "unblock" : "block";
          case PRESENCE -> value == null ? "reset" : value.equals(REMOVED) ? "removal" : "addition";
        };
    return "the " + what + " of " + label(change.item(), names) + " (" + change.author() + ")";
  }

  /** Why a change is not active, for its tombstone. */
  public static String whySetAside(SharedChange change, NameLookup names) {
    return "the command to take out %s (%s) was cancelled: together with a change on another director, it would leave fewer servers than --keep promised"
        .formatted(label(change.item(), names), change.author());
  }

  /** The server or service of a change, with their names. */
  public static String label(Item item, NameLookup names) {
    if (item.aspect() == Aspect.BLOCK) {
      return item.subject();
    }
    ServerNames its = names.ofIds(item.service(), item.real().isEmpty() ? null : item.real());
    String service = ObjectNames.label(its.service(), item.service());
    return item.real().isEmpty()
        ? service
        : ObjectNames.label(its.real(), item.real())
            + (item.isOfAnyService() ? "" : " of " + service);
  }
}
