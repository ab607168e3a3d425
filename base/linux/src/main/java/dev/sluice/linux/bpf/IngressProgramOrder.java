package dev.sluice.linux.bpf;

import dev.sluice.linux.netlink.TcFilters;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The other programs at a device's tc ingress hook, divided into those that run before and after
 * sluice's own program. {@code sluice doctor} and the data plane use it to warn about programs that
 * may intercept packets. Reading the names of tcx programs requires CAP_SYS_ADMIN.
 *
 * @param tcx whether sluice's program is attached through tcx rather than clsact
 * @param before the programs that get each packet first, and may keep it from sluice
 * @param after the programs that do not see the packets that sluice forwards
 */
public record IngressProgramOrder(boolean tcx, List<Program> before, List<Program> after) {
  public IngressProgramOrder {
    before = List.copyOf(before);
    after = List.copyOf(after);
  }

  /**
   * A tcx program, or a filter of a clsact or ingress qdisc.
   *
   * @param number the ID of a tcx program, or the priority of a filter
   */
  public record Program(boolean tcx, int number, String name) {
    private boolean isSluiceProgram() {
      return name.startsWith("sluice_");
    }

    @Override
    public String toString() {
      return tcx
          ? "tcx program " + number + (name.isEmpty() ? "" : " '" + name + "'")
          : "tc filter '" + name + "' (pref " + number + ")";
    }
  }

  /**
   * Reads the order for a device from the kernel. Returns empty if sluice has no program at its
   * ingress.
   */
  public static Optional<IngressProgramOrder> of(int ifindex) {
    List<Program> all = new ArrayList<>();
    for (int id : new TcxChain(ifindex, false).programs()) {
      try (BpfProgram program = BpfProgram.byId(id)) {
        all.add(new Program(true, id, program == null ? "" : program.info().name()));
      }
    }
    TcFilters.ingress(ifindex).forEach(f -> all.add(new Program(false, f.priority(), f.name())));
    return all.stream()
        .filter(Program::isSluiceProgram)
        .findFirst()
        .map(sluiceProgram ->
            new IngressProgramOrder(
                sluiceProgram.tcx,
                all.subList(0, all.indexOf(sluiceProgram)),
                all.stream()
                    .skip(all.indexOf(sluiceProgram))
                    .filter(p -> !p.isSluiceProgram())
                    .toList()));
  }

  /** Formats programs as a comma-separated list for a message. */
  public static String names(List<Program> programs) {
    return String.join(", ", programs.stream().map(Program::toString).toList());
  }
}
