package dev.sluice.config.diff;

import dev.sluice.config.SecretKeywords;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.check.BfdCheck;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.check.ClientCertificate;
import dev.sluice.config.model.check.Regex;
import dev.sluice.config.model.forwarding.ConnectionLimits;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.TrackedScript;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.HmacAuthentication;
import dev.sluice.config.model.vrrp.UnicastPeer;
import dev.sluice.config.model.vrrp.VirtualMac;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.ObjectNames;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the differences between two versions of one block, such as a {@code virtual_server}, a
 * {@code vrrp_instance} or a {@code vrrp_sync_group}, for {@link ConfigurationChanges}. It walks
 * the model's records by reflection and derives each keyword from the component's name or its
 * {@link SetBy} annotation, so a new keyword needs no code here.
 */
final class BlockComparison {
  /**
   * Records that stand for one line of the file, or for a block whose lines are not named one by
   * one.
   */
  private static final Set<Class<?>> SINGLE_LINE_TYPES =
      Set.of(
          Authentication.None.class,
          Authentication.Pass.class,
          Authentication.Ah.class,
          Checker.Bytes.class,
          Checker.JsonMatch.class,
          ClientCertificate.class,
          ConnectionLimits.SynProxy.class,
          HmacAuthentication.class,
          PoolPolicy.FailOpen.class,
          PoolPolicy.Nodes.class,
          PoolPolicy.Share.class,
          Regex.class,
          RouteSpec.class,
          RuleSpec.class,
          Script.class,
          ServerSource.class,
          Tunnel.class,
          VirtualAddress.class,
          VirtualMac.class,
          VirtualServer.SorryServer.class);

  private static final int MAX_VALUE_CHARS = 40;

  private final List<BlockDifference> found = new ArrayList<>();

  private BlockComparison() {}

  /**
   * Returns the differences in the order of the record components. The list is empty if the blocks
   * are equal or differ only in the order of their lines.
   */
  static List<BlockDifference> between(Record before, Record after) {
    var comparison = new BlockComparison();
    comparison.compareRecords("", before, after);
    return comparison.found;
  }

  /** The differences of a block whose lines are all of one kind, and need no keyword. */
  static List<BlockDifference> between(List<?> before, List<?> after) {
    var comparison = new BlockComparison();
    comparison.compareLists("", "", before, after);
    return comparison.found;
  }

  /** Returns whether a type groups several lines of the file, each with its own keyword. */
  static boolean isGroup(Class<?> type) {
    return type.isRecord() && !SINGLE_LINE_TYPES.contains(type);
  }

  /**
   * Returns the keyword of a component, which is its name in snake case unless {@link SetBy} gives
   * another.
   *
   * @param outermost whether the component belongs to the top-level block, instead of a nested one
   */
  static String keyword(RecordComponent component, boolean outermost) {
    SetBy other = component.getAnnotation(SetBy.class);
    if (other == null) {
      return component.getName().replaceAll("([A-Z])", "_$1").toLowerCase(Locale.ROOT);
    }
    return outermost || other.inner().isEmpty() ? other.value() : other.inner();
  }

  private void compareRecords(String at, Record before, Record after) {
    for (RecordComponent component : before.getClass().getRecordComponents()) {
      Object old = read(before, component);
      Object updated = read(after, component);
      if (Objects.equals(old, updated) || isOfSite(component) || isDerived(component)) {
        continue;
      }
      String keyword = keyword(component, at.isEmpty());
      if (keyword.equals("warmup") && warmsUpByDefault(before) && warmsUpByDefault(after)) {
        continue; // the default warmup follows delay_loop
      }
      compareValues(at, keyword, old, updated);
    }
  }

  /** Returns whether the component is a service's copy of settings from the {@code site} block. */
  private static boolean isOfSite(RecordComponent component) {
    return component.getDeclaringRecord() == PoolPolicy.class
        && component.getType() == Site.Tiers.class;
  }

  /** Returns whether the component has no line of its own, but follows from other lines. */
  private static boolean isDerived(RecordComponent component) {
    return component.getDeclaringRecord() == VrrpInstance.Link.class
        && component.getName().equals("secondPath");
  }

  private static boolean warmsUpByDefault(Record pace) {
    return pace instanceof Checker.Pace p && p.warmup().equals(p.delayLoop());
  }

  private void compareValues(
      String at, String keyword, @Nullable Object before, @Nullable Object after) {

    if (before instanceof List<?> old && after instanceof List<?> updated) {
      compareLists(at, keyword, old, updated);
    } else if (before instanceof Record old
        && after instanceof Record updated
        && old.getClass() == updated.getClass()
        && isGroup(old.getClass())) {
      compareRecords(at, old, updated);
    } else if (before == null && after != null) {
      addDifferences(at, keyword, after, BlockDifference.ADDED);
    } else if (before != null && after == null) {
      addDifferences(at, keyword, before, BlockDifference.REMOVED);
    } else {
      found.add(new BlockDifference(at, keyword, describeChange(keyword, before, after)));
    }
  }

  /** Adds a line that appeared or disappeared, or several that the model keeps as one. */
  private void addDifferences(String at, String keyword, Object value, String how) {
    if (value instanceof Record group && isGroup(group.getClass())) {
      for (RecordComponent component : group.getClass().getRecordComponents()) {
        Object part = read(group, component);
        if (part != null && !isUnset(part) && !isOfSite(component)) {
          addDifferences(at, keyword(component, at.isEmpty()), part, how);
        }
      }
    } else {
      found.add(new BlockDifference(at, keyword, how));
    }
  }

  private static boolean isUnset(Object value) {
    return value.equals(0)
        || value.equals(false)
        || value.equals(Duration.ZERO)
        || value.equals(List.of());
  }

  private void compareLists(String at, String keyword, List<?> before, List<?> after) {
    Map<LineKey, Object> old = indexByName(keyword, before);
    Map<LineKey, Object> updated = indexByName(keyword, after);
    old.forEach((key, element) -> {
      Object other = updated.get(key);
      String line = label(key.name(), other == null ? element : other);
      if (other == null) {
        found.add(new BlockDifference(at, line, BlockDifference.REMOVED));
      } else if (!element.equals(other)) {
        if (element instanceof Record a && other instanceof Record b && isGroup(a.getClass())) {
          compareRecords(at.isEmpty() ? line : at, a, b);
        } else {
          found.add(new BlockDifference(at, line, BlockDifference.CHANGED));
        }
      }
    });
    updated.keySet().stream()
        .filter(key -> !old.containsKey(key))
        .forEach(key ->
            found.add(
                new BlockDifference(
                    at, label(key.name(), updated.get(key)), BlockDifference.ADDED)));
  }

  /** The first line of a block with the block's name: {@code real_server web1 (10.0.0.1:80)}. */
  static String label(String line, @Nullable Object block) {
    String name =
        switch (block) {
          case RealServer r -> r.name();
          case VirtualServer s -> s.name();
          case SelectedService s -> s.service().name();
          case null, default -> null;
        };
    int address = line.indexOf(' ') + 1;
    return line.substring(0, address) + ObjectNames.label(name, line.substring(address));
  }

  /** Identifies a line by its name, and by its position among the lines with that name. */
  private record LineKey(String name, int occurrence) {}

  private static Map<LineKey, Object> indexByName(String keyword, List<?> lines) {
    Map<LineKey, Object> named = new LinkedHashMap<>();
    Map<String, Integer> times = new HashMap<>();
    for (Object line : lines) {
      String name = name(keyword, line);
      named.put(new LineKey(name.strip(), times.merge(name, 1, Integer::sum)), line);
    }
    return named;
  }

  private static String name(String keyword, Object line) {
    return switch (line) {
      case RealServer r -> keyword + " " + Addresses.endpoint(r.address(), r.port());
      case ServerSource s -> keyword + " " + s.origin().label();
      case VirtualAddress a -> keyword + " " + Addresses.text(a.address());
      case InetAddress a -> keyword + " " + Addresses.text(a);
      case UnicastPeer p -> keyword + " " + Addresses.text(p.address());
      case TrackedInterface t -> keyword + " " + t.interfaceName();
      case TrackedScript t -> keyword + " " + t.script();
      case TrackedObject t -> keyword + " " + t.name();
      case BfdCheck c -> keyword + " " + c.bfdInstance();
      case Checker.Url u -> keyword + " " + SecretKeywords.mask("path", u.path());
      case Checker c -> c.keyword();
      case RouteSpec r -> keyword + " " + destination(r);
      case RuleSpec r -> keyword + " preference " + r.preference();
      case LvsSetting s -> s.name();
      case Record _ -> keyword.isEmpty() ? "a line" : keyword;
      default -> (keyword + " " + SecretKeywords.mask(keyword, line.toString())).strip();
    };
  }

  private static String destination(RouteSpec route) {
    var to = route.identity().destination();
    return to == null ? "default" : Addresses.text(to.address()) + "/" + to.length();
  }

  private static String describeChange(
      String keyword, @Nullable Object before, @Nullable Object after) {
    String old = text(before);
    String updated = text(after);
    return old == null || updated == null || hasSecret(keyword, old) || hasSecret(keyword, updated)
        ? BlockDifference.CHANGED
        : updated + " instead of " + old;
  }

  private static boolean hasSecret(String keyword, String value) {
    return SecretKeywords.of(keyword).secretStart(value) < value.length();
  }

  /**
   * Returns a short text for a value, or null if there is none. Booleans have no text, because a
   * flag may mean the opposite of its keyword.
   */
  private static @Nullable String text(@Nullable Object value) {
    return switch (value) {
      case Number n -> n.toString();
      case Duration d ->
          BigDecimal.valueOf(d.getSeconds())
              .add(BigDecimal.valueOf(d.getNano(), 9))
              .stripTrailingZeros()
              .toPlainString();
      case InetAddress a -> Addresses.text(a);
      case ForwardingMethod m -> m.keyword();
      case FullNat.ClientAddress _ -> null; // two keywords set it
      case ConnectionLimits.SynProxy p -> p.toString();
      case Enum<?> e -> e.name();
      case String s when s.length() <= MAX_VALUE_CHARS -> s;
      case null, default -> null;
    };
  }

  private static @Nullable Object read(Record record, RecordComponent component) {
    try {
      return component.getAccessor().invoke(record);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot read " + component, e);
    }
  }
}
