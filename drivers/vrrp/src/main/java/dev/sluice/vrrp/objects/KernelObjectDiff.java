package dev.sluice.vrrp.objects;

import dev.sluice.config.model.address.RouteSpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The changes that bring the kernel's addresses, routes and rules to the desired state. The driver
 * applies all removals first, and then the additions.
 *
 * <p>Routes depend on addresses, and rules on routes. The removals are therefore ordered rules,
 * routes, addresses, and the additions addresses, routes, rules.
 *
 * @param removals the objects to remove, in the form in which they are installed
 * @param additions the objects to add, in their desired form
 */
public record KernelObjectDiff(List<KernelObject> removals, List<KernelObject> additions) {
  public KernelObjectDiff {
    removals = List.copyOf(removals);
    additions = List.copyOf(additions);
  }

  /**
   * Computes the difference for the given keys. An object that has changed is removed and added
   * again, unless the kernel can update it in place. For example, an address of which only the
   * lifetimes differ is just added over the existing one.
   *
   * @param wanted returns the desired object for a key, or null if there should be none
   * @param installed returns the object that sluice has installed for a key, or null if there is
   *     none
   */
  public static KernelObjectDiff of(
      Collection<KernelObject.Key> keys,
      Function<KernelObject.Key, @Nullable KernelObject> wanted,
      Function<KernelObject.Key, @Nullable KernelObject> installed) {
    List<List<KernelObject>> removals =
        List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    List<List<KernelObject>> additions =
        List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    for (KernelObject.Key key : keys) {
      KernelObject desired = wanted.apply(key);
      KernelObject current = installed.apply(key);
      if (current != null && (desired == null || !canUpdateInPlace(current, desired))) {
        removals.get(2 - layer(current)).add(current);
      }
      if (desired != null && !desired.equals(current)) {
        additions.get(layer(desired)).add(desired);
      }
    }
    return new KernelObjectDiff(
        removals.stream().flatMap(List::stream).toList(),
        additions.stream().flatMap(List::stream).toList());
  }

  /** Returns whether there is nothing to change. */
  public boolean isEmpty() {
    return removals.isEmpty() && additions.isEmpty();
  }

  /** Returns an object's position in the order of additions. Removals use the reverse order. */
  private static int layer(KernelObject object) {
    return switch (object) {
      case KernelObject.Address _ -> 0;
      case KernelObject.Route _ -> 1;
      case KernelObject.Rule _ -> 2;
    };
  }

  /** Returns whether one object can replace the other without being removed first. */
  private static boolean canUpdateInPlace(KernelObject a, KernelObject b) {
    return switch (a) {
      case KernelObject.Address(String _, var x)
          when b instanceof KernelObject.Address(String _, var y) ->
          Objects.equals(x.label(), y.label())
              && Objects.equals(x.broadcast(), y.broadcast())
              && x.scope() == y.scope()
              && x.flags().noPrefixRoute() == y.flags().noPrefixRoute()
              && x.flags().lowPriority() == y.flags().lowPriority()
              && x.flags().home() == y.flags().home()
              && x.flags().manageTemporary() == y.flags().manageTemporary()
              && x.flags().autoJoin() == y.flags().autoJoin()
              && x.peer().prefixLength() == y.peer().prefixLength();
      case KernelObject.Rule _ -> true; // Equal keys mean equal rules.
      case KernelObject.Route(var x) when b instanceof KernelObject.Route(var y) ->
          x.equals(y) || withoutTracking(x).equals(withoutTracking(y));
      case KernelObject.Address _, KernelObject.Route _ -> false;
    };
  }

  private static List<@Nullable Object> withoutTracking(RouteSpec route) {
    return Arrays.asList(
        route.type(),
        route.source(),
        route.nextHops(),
        route.protocol(),
        route.scope(),
        route.metrics(),
        route.insertion());
  }
}
