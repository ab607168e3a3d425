package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.snmp.agentx.Oid;
import java.util.ArrayList;
import java.util.List;

/**
 * The MIBs that the configuration asks for.
 *
 * @param subtrees where the objects are
 */
public record Mibs(Mib objects, List<Oid> subtrees) {
  /** The MIBs of these keywords. */
  public static Mibs of(GlobalDefs.Snmp wanted) {
    var tables = new ArrayList<Table<?>>();
    var subtrees = new ArrayList<Oid>();
    if (wanted.vrrp() || wanted.checker()) {
      subtrees.add(Names.GLOBAL);
      tables.addAll(GlobalObjects.tables());
    }
    if (wanted.vrrp()) {
      subtrees.add(Names.VRRP);
      tables.addAll(InstanceTables.tables());
      tables.addAll(TrackerTables.tables());
      tables.addAll(RouteTables.tables());
      tables.add(AddressTable.table());
      tables.add(RuleTable.table());
    }
    if (wanted.checker()) {
      subtrees.add(Names.CHECK);
      tables.addAll(GroupTables.tables());
      tables.add(ServiceTable.table());
      tables.add(ServerTable.table());
    }
    if (wanted.rfcV2()) {
      subtrees.add(Names.RFC_2787);
      tables.addAll(Rfc2787.tables());
    }
    if (wanted.rfcV3()) {
      subtrees.add(Names.RFC_6527);
      tables.addAll(Rfc6527.tables());
    }
    return new Mibs(new Mib(tables), List.copyOf(subtrees));
  }
}
