package dev.sluice.vrrp.objects;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which owners want each address, route and rule to be in the kernel. An owner is the name
 * of a VRRP instance, or the empty string for the daemon's static objects. It has nothing to do
 * with VRRP's address owner.
 *
 * <p>An object is wanted as long as any owner wants it, so an address that two instances share is
 * removed only when both have released it. If the owners configure an object differently, the form
 * of the first owner applies. The driver's {@code KernelObjectManager} uses this class on the VRRP
 * thread.
 */
public final class KernelObjectOwners {
  /** For each key, the form in which each owner wants the object, with the first owner first. */
  private final Map<KernelObject.Key, Map<String, KernelObject>> ownersByKey =
      new LinkedHashMap<>();

  private final Map<String, List<KernelObject>> objectsByOwner = new LinkedHashMap<>();

  /** Creates a table without owners. */
  public KernelObjectOwners() {}

  /**
   * Replaces the list of objects that an owner wants.
   *
   * @return the keys whose {@link #wanted} object has appeared, disappeared or changed. The keys
   *     that the owner no longer lists come first, in their old order, followed by the others in
   *     their new order.
   */
  public Set<KernelObject.Key> set(String owner, List<KernelObject> objects) {
    Map<KernelObject.Key, KernelObject> next = new LinkedHashMap<>();
    objects.forEach(object -> next.putIfAbsent(object.key(), object));
    Set<KernelObject.Key> changed = new LinkedHashSet<>();
    for (KernelObject old : objectsByOwner.getOrDefault(owner, List.of())) {
      KernelObject.Key key = old.key();
      if (!next.containsKey(key)) {
        KernelObject before = wanted(key);
        Map<String, KernelObject> byOwner = ownersByKey.get(key);
        if (byOwner != null) {
          byOwner.remove(owner);
          if (byOwner.isEmpty()) {
            ownersByKey.remove(key);
          }
        }
        if (!Objects.equals(before, wanted(key))) {
          changed.add(key);
        }
      }
    }
    next.forEach((key, object) -> {
      KernelObject before = wanted(key);
      ownersByKey.computeIfAbsent(key, _ -> new LinkedHashMap<>()).put(owner, object);
      if (!object.equals(before) && !Objects.equals(before, wanted(key))) {
        changed.add(key);
      }
    });
    if (next.isEmpty()) {
      objectsByOwner.remove(owner);
    } else {
      objectsByOwner.put(owner, List.copyOf(next.values()));
    }
    return changed;
  }

  /** Renames owners, which keep their objects. */
  public void rename(Map<String, String> names) {
    ownersByKey.replaceAll((_, byOwner) -> renamed(byOwner, names));
    Map<String, List<KernelObject>> next = renamed(objectsByOwner, names);
    objectsByOwner.clear();
    objectsByOwner.putAll(next);
  }

  private static <V> Map<String, V> renamed(Map<String, V> before, Map<String, String> names) {
    Map<String, V> after = new LinkedHashMap<>();
    before.forEach((owner, value) -> after.put(names.getOrDefault(owner, owner), value));
    return after;
  }

  /** Returns the desired form of an object, or null if no owner wants it. */
  public @Nullable KernelObject wanted(KernelObject.Key key) {
    Map<String, KernelObject> byOwner = ownersByKey.get(key);
    return byOwner == null ? null : byOwner.values().iterator().next();
  }

  /** Returns the first owner of an object, or an empty string if no owner wants it. */
  public String owner(KernelObject.Key key) {
    Map<String, KernelObject> byOwner = ownersByKey.get(key);
    return byOwner == null ? "" : byOwner.keySet().iterator().next();
  }

  /** Returns the objects that an owner wants, in the order in which it listed them. */
  public List<KernelObject> objectsOf(String owner) {
    return objectsByOwner.getOrDefault(owner, List.of());
  }

  /** Returns the keys of all objects that any owner wants. */
  public Collection<KernelObject.Key> keys() {
    return new ArrayList<>(ownersByKey.keySet());
  }
}
