package dev.sluice.director.override;

import dev.sluice.api.input.RequestErrorMessages;
import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.Site;
import dev.sluice.director.event.ServiceAndServerNames;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
import java.net.InetSocketAddress;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a {@link ServiceOverride}, the changes that commands have made to one service or
 * server, and the string values in which directors share it. There is one value for each
 * <em>aspect</em>, and an {@link Item} names one aspect of one service or server. A null value
 * means that the aspect is not overridden.
 *
 * <pre>
 * PRESENCE  removed | added [NAME] (a server) | the virtual_server block (a service)
 * WEIGHT    5
 * ADMIN     maintenance | drain [DEADLINE keep|reset|drop]
 * BLOCK     forever | the client block's end, in milliseconds since 1970
 * COMPACT_DRAIN  as ADMIN, and a further line for each exception
 * </pre>
 *
 * <p>This class also validates and describes shared changes. The values come from peers, so they
 * are parsed strictly.
 */
public final class OverrideValueCodec {
  static final String REMOVED = "removed";
  private static final String ADDED = "added";

  private OverrideValueCodec() {}

  /**
   * Returns the value for one aspect of an override, or null if that aspect is as the configuration
   * file says.
   */
  public static @Nullable String encode(@Nullable ServiceOverride o, Aspect aspect) {
    if (o == null) {
      return null;
    }
    Then then = o.then();
    return switch (aspect) {
      case BLOCK, COMPACT_DRAIN -> null;
      case WEIGHT -> o.weight() == null ? null : o.weight().toString();
      case ADMIN ->
          then == null ? o.admin() : o.admin() + " " + o.deadline() + " " + then.wireName();
      case PRESENCE -> {
        if (!o.added()) {
          yield o.removed() ? REMOVED : null;
        }
        yield o.real() == null ? o.block() : o.name() == null ? ADDED : ADDED + " " + o.name();
      }
    };
  }

  /**
   * Returns an override in which the item's aspect has a new value.
   *
   * @param before the current override, or null if there is none
   * @return null if no aspect is overridden any more
   * @throws IllegalArgumentException if the value is invalid
   */
  static @Nullable ServiceOverride withValue(
      @Nullable ServiceOverride before, Item item, @Nullable String value, Instant since) {
    Map<Aspect, @Nullable String> values = new EnumMap<>(Aspect.class);
    for (Aspect aspect : Aspect.values()) {
      values.put(aspect, aspect == item.aspect() ? value : encode(before, aspect));
    }
    if (values.values().stream().allMatch(Objects::isNull)) {
      return null;
    }
    boolean isService = item.real().isEmpty();
    String presence = values.get(Aspect.PRESENCE);
    boolean added = presence != null && !presence.equals(REMOVED);
    Admin admin = parseAdmin(values.get(Aspect.ADMIN));
    return new ServiceOverride(
        item.service(),
        isService ? null : item.real(),
        parseWeight(values.get(Aspect.WEIGHT)),
        admin.state,
        since.truncatedTo(ChronoUnit.SECONDS).toString(),
        admin.deadline,
        admin.then,
        added,
        REMOVED.equals(presence),
        added && isService ? presence : null,
        presence != null && added && !isService ? parseName(presence) : null,
        before == null ? null : before.lastResort(),
        before == null || item.aspect() == Aspect.WEIGHT ? null : before.fileWeight(),
        /* except= */ null);
  }

  /**
   * A parsed {@code ADMIN} value. {@code then} says what happens to the connections that remain at
   * the deadline.
   */
  private record Admin(@Nullable String state, @Nullable String deadline, @Nullable Then then) {}

  private static Admin parseAdmin(@Nullable String value) {
    if (value == null || value.equals("drain") || value.equals("maintenance")) {
      return new Admin(value, null, null);
    }
    String[] tokens = value.split(" ", -1);
    for (Then then : Then.values()) {
      if (tokens.length == 3 && tokens[0].equals("drain") && tokens[2].equals(then.wireName())) {
        try {
          return new Admin(tokens[0], Instant.parse(tokens[1]).toString(), then);
        } catch (DateTimeParseException _) {
          break;
        }
      }
    }
    throw invalid(value);
  }

  /**
   * Returns a peer's changes with their deadlines converted to the local wall clock. The versions
   * stay the same, so directors may hold one change with different values.
   *
   * @param aheadMillis how far the peer's clock is ahead
   */
  public static SharedChangeSet onLocalClock(SharedChangeSet changes, long aheadMillis) {
    if (aheadMillis == 0) {
      return changes;
    }
    Map<Item, SharedChange> converted = new LinkedHashMap<>();
    changes
        .byItem()
        .forEach((item, c) ->
            converted.put(
                item,
                new SharedChange(
                    item, shiftedValue(c, -aheadMillis), c.version(), c.author(), c.terms())));
    return new SharedChangeSet(converted);
  }

  private static @Nullable String shiftedValue(SharedChange change, long millis) {
    String value = change.value();
    try {
      if (value != null && change.endMillis() != Long.MAX_VALUE) {
        return Long.toString(Math.max(0, Math.addExact(change.endMillis(), millis)));
      }
      String state = value == null ? "" : value.split(CompactDrain.SEPARATOR, -1)[0];
      Admin admin = value != null && change.item().aspect().isDrain() ? parseAdmin(state) : null;
      if (value != null && admin != null && admin.deadline != null && admin.then != null) {
        return admin.state
            + " "
            + Instant.parse(admin.deadline).plusSeconds(Math.round(millis / 1e3))
            + " "
            + admin.then.wireName()
            + value.substring(state.length());
      }
    } catch (IllegalArgumentException | ArithmeticException | DateTimeException _) {
      // An invalid value stays as it is, and is reported when the change is applied.
    }
    return value;
  }

  private static @Nullable Integer parseWeight(@Nullable String value) {
    if (value != null
        && !(value.matches("0|[1-9][0-9]{0,9}") && Long.parseLong(value) <= Integer.MAX_VALUE)) {
      throw invalid(value);
    }
    return value == null ? null : Integer.valueOf(value);
  }

  private static @Nullable String parseName(String presence) {
    if (presence.equals(ADDED)) {
      return null;
    }
    String name = presence.substring(presence.indexOf(' ') + 1);
    if (!presence.equals(ADDED + " " + name) || ObjectNames.validationError(name) != null) {
      throw invalid(presence);
    }
    return name;
  }

  private static IllegalArgumentException invalid(String value) {
    return new IllegalArgumentException(
        RequestErrorMessages.quoted(value) + " is not a value that this version knows");
  }

  /**
   * Returns whether an item names its site, service and server in the canonical form that a
   * director writes.
   */
  public static boolean isValid(Item item) {
    if (item.aspect() == Aspect.BLOCK) {
      return ClientBlockEditor.isValid(item);
    }
    if (item.aspect() == Aspect.COMPACT_DRAIN) {
      return isValidCompactDrain(item);
    }
    boolean isServerItem = !item.real().isEmpty();
    boolean mayApplyToAllSites = isServerItem && item.aspect() == Aspect.ADMIN;
    boolean allSites = item.site().equals(Item.ANY);
    if (allSites ? !mayApplyToAllSites : !(item.site().isEmpty() || Site.isName(item.site()))) {
      return false;
    }
    try {
      if (isServerItem) {
        InetSocketAddress server = ServiceSelectors.parseEndpoint(item.real(), 0);
        if (!Addresses.endpoint(server.getAddress(), server.getPort()).equals(item.real())) {
          return false;
        }
      }
      return item.isForAllServices()
          ? allSites
          : ServiceSelectors.parseServiceId(item.service()).toString().equals(item.service())
              && (isServerItem || item.aspect() != Aspect.WEIGHT);
    } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
      return false;
    }
  }

  private static boolean isValidCompactDrain(Item item) {
    try {
      String selector = CompactDrain.selectorOf(item);
      return (ServiceSelectors.isAddress(selector) || ObjectNames.validationError(selector) == null)
          && CompactDrain.of(item, "drain", false, Instant.EPOCH).item().equals(item);
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  /** Returns the server of a drain's item as a command names it. */
  public static String serverArgument(Item item) {
    return item.aspect() == Aspect.COMPACT_DRAIN ? CompactDrain.selectorOf(item) : item.real();
  }

  /**
   * Describes a shared change for the operator. The text of an added {@code virtual_server} block
   * is left out, because it may contain passwords.
   */
  public static String describe(SharedChange change, ServiceNameLookup names) {
    // "Set aside" marks a change that was canceled because it would have left fewer servers than
    // --keep promised.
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
          case ADMIN, COMPACT_DRAIN ->
              value == null ? "undrain" : value.startsWith("drain") ? "drain" : "maintenance";
          case WEIGHT ->
              value == null
                  ? "reset of the weight"
                  : "weight "
                      + (value.matches("[0-9]{1,10}") ? value : RequestErrorMessages.quoted(value));
          case BLOCK -> value == null ? "unblock" : "block";
          case PRESENCE -> value == null ? "reset" : value.equals(REMOVED) ? "removal" : "addition";
        };
    return "the " + what + " of " + label(change.item(), names) + " (" + change.author() + ")";
  }

  /**
   * Returns the message that explains why a change was canceled because of {@code --keep}. The
   * argument is the tombstone, the change without a value, that has replaced the canceled change.
   */
  public static String describeCancellation(SharedChange change, ServiceNameLookup names) {
    return "the command to take out %s (%s) was cancelled: together with a change on another director, it would leave fewer servers than --keep promised"
        .formatted(label(change.item(), names), change.author());
  }

  /** Returns the label of an item's server or service, including their configured names. */
  public static String label(Item item, ServiceNameLookup names) {
    if (!item.aspect().hasTarget()) {
      return serverArgument(item);
    }
    ServiceAndServerNames serverNames =
        names.ofIds(item.service(), item.real().isEmpty() ? null : item.real());
    String service = ObjectNames.label(serverNames.service(), item.service());
    return item.real().isEmpty()
        ? service
        : ObjectNames.label(serverNames.real(), item.real())
            + (item.isForAllServices() ? "" : " of " + service);
  }
}
