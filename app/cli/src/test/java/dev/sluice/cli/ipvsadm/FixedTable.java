package dev.sluice.cli.ipvsadm;

import dev.sluice.api.IpvsChange;
import dev.sluice.api.IpvsOutcome;
import dev.sluice.api.IpvsTable;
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
