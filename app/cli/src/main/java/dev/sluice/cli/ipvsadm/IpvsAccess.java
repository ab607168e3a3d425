package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.ipvs.ListingOrder;
import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The table that commands work on: the running daemon's, or the kernel's. */
interface IpvsAccess {
  /** All services with their servers and counters. */
  IpvsTable services();

  /**
   * Services, servers and counters; where the table can choose, without what nobody wants.
   *
   * @param only null: all
   * @param templates with their number, which costs a walk through all connections
   */
  default IpvsTable services(@Nullable IpvsKey only, boolean templates) {
    return services();
  }

  /** All services in the order of ipvsadm's lists; {@code templates} as above. */
  default IpvsTable sortedServices(boolean templates) {
    return ListingOrder.sorted(services(null, templates));
  }

  /** All connections. */
  IpvsTable connections();

  /**
   * Prints a list as the table's owner makes it, where it can: {@link IpvsadmTexts}.
   *
   * @return whether it did
   */
  default boolean print(List<String> words, PrintStream out) {
    return false;
  }

  /** Makes changes in this order, whether or not the one before succeeded. */
  List<IpvsOutcome> change(List<IpvsChange> changes);
}
