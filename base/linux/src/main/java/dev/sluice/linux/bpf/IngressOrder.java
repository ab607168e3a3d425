package dev.sluice.linux.bpf;

import dev.sluice.linux.netlink.TcFilters;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What other programs have attached at the tc ingress of a device, seen from sluice's own program
 * there. Reading the names of tcx programs takes CAP_SYS_ADMIN.
 *
 * @param tcx whether sluice's program is attached by tcx, and not by clsact
 * @param before these get each packet first, and may keep it from sluice
 * @param after these do not see the packets that sluice forwards
 */
public record IngressOrder(boolean tcx, List<Program> before, List<Program> after) {
  public IngressOrder {
    before = List.copyOf(before);
    after = List.copyOf(after);
  }

  /**
   * A tcx program, or a filter of a clsact or ingress qdisc.
   *
   * @param number the id of the former, the priority of the latter
   */
  public record Program(boolean tcx, int number, String name) {
    private boolean isOurs() {
      return name.startsWith("sluice_");
    }

    @Override
    public String toString() {
      return tcx
          ? "tcx program " + number + (name.isEmpty() ? "" : " '" + name + "'")
          : "tc filter '" + name + "' (pref " + number + ")";
    }
  }

  /** Reads it from the kernel; empty: sluice has no program there. */
  public static Optional<IngressOrder> of(int ifindex) {
    List<Program> all = new ArrayList<>();
    for (int id : new Tcx(ifindex, false).programs()) {
      try (BpfProgram program = BpfProgram.byId(id)) {
        all.add(new Program(true, id, program == null ? "" : program.info().name()));
      }
    }
    TcFilters.ingress(ifindex).forEach(f -> all.add(new Program(false, f.priority(), f.name())));
    return all.stream()
        .filter(Program::isOurs)
        .findFirst()
        .map(ours ->
            new IngressOrder(
                ours.tcx,
                all.subList(0, all.indexOf(ours)),
                all.stream().skip(all.indexOf(ours)).filter(p -> !p.isOurs()).toList()));
  }

  /** The programs in a sentence. */
  public static String names(List<Program> programs) {
    return String.join(", ", programs.stream().map(Program::toString).toList());
  }
}
