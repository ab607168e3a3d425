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
 * Finds the differences between two versions of a {@code virtual_server}, a {@code vrrp_instance}
 * or a {@code vrrp_sync_group}. It walks through the records of both, so a new keyword needs
 * nothing here.
 */
final class BlockComparison {
  /**
   * Records that stand for one line of the file, or for a block whose lines are not named one by
   * one.
   */
  private static final Set<Class<?>> LINES =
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

  private static final int LONGEST_VALUE = 40;

  private final List<Difference> found = new ArrayList<>();

  private BlockComparison() {}

  /** The differences in the order of the records; empty: none, or only lines have moved. */
  static List<Difference> between(Record before, Record after) {
    var comparison = new BlockComparison();
    comparison.records("", before, after);
    return comparison.found;
  }

  /** The differences of a block whose lines are all of one kind, and need no keyword. */
  static List<Difference> between(List<?> before, List<?> after) {
    var comparison = new BlockComparison();
    comparison.lists("", "", before, after);
    return comparison.found;
  }

  /** Whether a component stands for several lines of the file, each of which has its word. */
  static boolean isGroup(Class<?> type) {
    return type.isRecord() && !LINES.contains(type);
  }

  /**
   * The keyword of a component: its name with underscores, unless {@link SetBy} has another.
   *
   * @param outermost whether it stands in the block itself, and not in one inside
   */
  static String keyword(RecordComponent component, boolean outermost) {
    SetBy other = component.getAnnotation(SetBy.class);
    if (other == null) {
      return component.getName().replaceAll("([A-Z])", "_$1").toLowerCase(Locale.ROOT);
    }
    return outermost || other.inner().isEmpty() ? other.value() : other.inner();
  }

  private void records(String at, Record before, Record after) {
    for (RecordComponent component : before.getClass().getRecordComponents()) {
      Object old = read(before, component);
      Object now = read(after, component);
      if (Objects.equals(old, now) || isOfSite(component)) {
        continue;
      }
      String word = keyword(component, at.isEmpty());
      if (word.equals("warmup") && warmsUpByDefault(before) && warmsUpByDefault(after)) {
        continue; // it follows delay_loop
      }
      values(at, word, old, now);
    }
  }

  /** Each service has a copy of these lines of the block {@code site}. */
  private static boolean isOfSite(RecordComponent component) {
    return component.getDeclaringRecord() == PoolPolicy.class
        && component.getType() == Site.Tiers.class;
  }

  private static boolean warmsUpByDefault(Record pace) {
    return pace instanceof Checker.Pace p && p.warmup().equals(p.delayLoop());
  }

  private void values(String at, String word, @Nullable Object before, @Nullable Object after) {

    if (before instanceof List<?> old && after instanceof List<?> now) {
      lists(at, word, old, now);
    } else if (before instanceof Record old
        && after instanceof Record now
        && old.getClass() == now.getClass()
        && isGroup(old.getClass())) {
      records(at, old, now);
    } else if (before == null && after != null) {
      one(at, word, after, Difference.ADDED);
    } else if (before != null && after == null) {
      one(at, word, before, Difference.REMOVED);
    } else {
      found.add(new Difference(at, word, how(word, before, after)));
    }
  }

  /** Adds a line that appeared or disappeared, or several that the model keeps as one. */
  private void one(String at, String word, Object value, String how) {
    if (value instanceof Record group && isGroup(group.getClass())) {
      for (RecordComponent component : group.getClass().getRecordComponents()) {
        Object part = read(group, component);
        if (part != null && !isNothing(part) && !isOfSite(component)) {
          one(at, keyword(component, at.isEmpty()), part, how);
        }
      }
    } else {
      found.add(new Difference(at, word, how));
    }
  }

  private static boolean isNothing(Object value) {
    return value.equals(0)
        || value.equals(false)
        || value.equals(Duration.ZERO)
        || value.equals(List.of());
  }

  private void lists(String at, String word, List<?> before, List<?> after) {
    Map<String, Object> old = named(word, before);
    Map<String, Object> now = named(word, after);
    old.forEach((name, element) -> {
      Object other = now.get(name);
      String line = label(name.strip(), other == null ? element : other);
      if (other == null) {
        found.add(new Difference(at, line, Difference.REMOVED));
      } else if (!element.equals(other)) {
        if (element instanceof Record a && other instanceof Record b && isGroup(a.getClass())) {
          records(at.isEmpty() ? line : at, a, b);
        } else {
          found.add(new Difference(at, line, Difference.CHANGED));
        }
      }
    });
    now.keySet().stream()
        .filter(name -> !old.containsKey(name))
        .forEach(name ->
            found.add(new Difference(at, label(name.strip(), now.get(name)), Difference.ADDED)));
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

  /** The lines by their names; a repeated name gets another blank. */
  private static Map<String, Object> named(String word, List<?> lines) {
    Map<String, Object> named = new LinkedHashMap<>();
    Map<String, Integer> times = new HashMap<>();
    for (Object line : lines) {
      String name = name(word, line);
      named.put(name + " ".repeat(times.merge(name, 1, Integer::sum) - 1), line);
    }
    return named;
  }

  private static String name(String word, Object line) {
    return switch (line) {
      case RealServer r -> word + " " + Addresses.endpoint(r.address(), r.port());
      case ServerSource s -> word + " " + s.origin().label();
      case VirtualAddress a -> word + " " + Addresses.text(a.address());
      case InetAddress a -> word + " " + Addresses.text(a);
      case UnicastPeer p -> word + " " + Addresses.text(p.address());
      case TrackedInterface t -> word + " " + t.interfaceName();
      case TrackedScript t -> word + " " + t.script();
      case TrackedObject t -> word + " " + t.name();
      case BfdCheck c -> word + " " + c.bfdInstance();
      case Checker.Url u -> word + " " + SecretKeywords.mask("path", u.path());
      case Checker c -> c.keyword();
      case RouteSpec r -> word + " " + destination(r);
      case RuleSpec r -> word + " preference " + r.preference();
      case LvsSetting s -> s.name();
      case Record _ -> word.isEmpty() ? "a line" : word;
      default -> (word + " " + SecretKeywords.mask(word, line.toString())).strip();
    };
  }

  private static String destination(RouteSpec route) {
    var to = route.identity().destination();
    return to == null ? "default" : Addresses.text(to.address()) + "/" + to.length();
  }

  private static String how(String word, @Nullable Object before, @Nullable Object after) {
    String old = text(before);
    String now = text(after);
    return old == null || now == null || hasSecret(word, old) || hasSecret(word, now)
        ? Difference.CHANGED
        : now + " instead of " + old;
  }

  private static boolean hasSecret(String word, String value) {
    return SecretKeywords.of(word).start(value) < value.length();
  }

  /**
   * A value in words; null: it does not fit into a few. A flag may stand for the opposite of its
   * keyword.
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
      case String s when s.length() <= LONGEST_VALUE -> s;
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
