package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import java.util.List;

/** A table that does not change. */
record FixedTable(IpvsTable services) implements IpvsAccess {
  @Override
  public IpvsTable connections() {
    return services;
  }

  @Override
  public List<IpvsOutcome> change(List<IpvsChange> changes) {
    throw new UnsupportedOperationException();
  }
}
