package dev.sluice.plane.ipvs;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.golden.IpvsadmLine;
import java.util.List;

/** Tables, written as {@code ipvsadm --save} does. */
final class Tables {
  private Tables() {}

  static ServiceTable of(String rules) {
    List<IpvsadmLine> lines = rules.lines().map(IpvsadmLine::of).toList();
    return new ServiceTable(
        lines.stream()
            .filter(line -> line.command().equals("-A"))
            .map(line -> service(line, lines))
            .toList());
  }

  /** The service of a line, with those of the other lines that add a server to it. */
  static ServiceTable.Service service(IpvsadmLine line, List<IpvsadmLine> others) {
    return new ServiceTable.Service(
        line.service(),
        line.scheduling(),
        line.persistence(),
        line.features(),
        others.stream()
            .filter(other -> other.command().equals("-a") && other.service().equals(line.service()))
            .map(IpvsadmLine::real)
            .toList());
  }
}
