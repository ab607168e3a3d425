package dev.sluice.lvs.golden;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** A table made by lines of {@code ipvsadm}, as the kernel would have it after them. */
public final class RecordedTable {
  private record Entry(IpvsadmLine declared, Map<RealKey, Real> reals) {}

  private final Map<VirtualServer.Key, Entry> services = new LinkedHashMap<>();

  /**
   * Does as the line says.
   *
   * @throws IllegalArgumentException when it cannot: no such service, no such command
   */
  public void apply(IpvsadmLine line) {
    switch (line.command()) {
      case "-C" -> services.clear();
      case "-Z" -> {}
      case "-D" -> services.remove(line.service());
      case "-A" -> services.put(line.service(), new Entry(line, new LinkedHashMap<>()));
      case "-E" -> services.put(line.service(), new Entry(line, reals(line)));
      case "-a", "-e" -> reals(line).put(line.server(), line.real());
      // Without a method the line does not tell whose port counts.
      case "-d" -> {
        if (reals(line).remove(line.server()) == null) {
          reals(line).keySet().removeIf(k -> k.address().equals(line.server().address()));
        }
      }
      default -> throw new IllegalArgumentException("ipvsadm " + line.command());
    }
  }

  private Map<RealKey, Real> reals(IpvsadmLine line) {
    Entry entry = services.get(line.service());
    if (entry == null) {
      throw new IllegalArgumentException("no service for " + line);
    }
    return entry.reals;
  }

  /** The table now, and for each firewall mark the packets that have it. */
  public ServiceTable table(Function<VirtualServer.Key, MarkRule> marked) {
    List<ServiceTable.Service> all = new ArrayList<>();
    services.forEach((key, e) ->
        all.add(
            new ServiceTable.Service(
                key,
                e.declared.scheduling(),
                e.declared.persistence(),
                e.declared.features(),
                List.copyOf(e.reals.values()))));
    return new ServiceTable(
        all, services.keySet().stream().filter(key -> key.mark() != 0).map(marked).toList());
  }
}
