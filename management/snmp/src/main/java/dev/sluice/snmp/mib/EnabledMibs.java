package dev.sluice.snmp.mib;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.snmp.agentx.Oid;
import java.util.ArrayList;
import java.util.List;

/**
 * The MIB objects that the {@code enable_snmp_*} keywords select, assembled from the table
 * definitions in this package.
 *
 * @param objects the objects of all enabled tables
 * @param subtrees the subtrees to register with the SNMP agent
 */
public record EnabledMibs(MibObjectIndex objects, List<Oid> subtrees) {
  /** Collects the tables and subtrees that these SNMP settings enable. */
  public static EnabledMibs of(GlobalDefs.Snmp wanted) {
    var tables = new ArrayList<MibTable<?>>();
    var subtrees = new ArrayList<Oid>();
    if (wanted.vrrp() || wanted.checker()) {
      subtrees.add(MibRoots.GLOBAL);
      tables.addAll(GlobalMibTables.tables());
    }
    if (wanted.vrrp()) {
      subtrees.add(MibRoots.VRRP);
      tables.addAll(VrrpInstanceMibTables.tables());
      tables.addAll(TrackerMibTables.tables());
      tables.addAll(RouteMibTables.tables());
      tables.add(VirtualAddressMibTable.table());
      tables.add(RuleMibTable.table());
    }
    if (wanted.checker()) {
      subtrees.add(MibRoots.CHECK);
      tables.addAll(ServerGroupMibTables.tables());
      tables.add(VirtualServerMibTable.table());
      tables.add(RealServerMibTable.table());
    }
    if (wanted.rfcV2()) {
      subtrees.add(MibRoots.RFC_2787);
      tables.addAll(VrrpV2MibTables.tables());
    }
    if (wanted.rfcV3()) {
      subtrees.add(MibRoots.RFC_6527);
      tables.addAll(VrrpV3MibTables.tables());
    }
    return new EnabledMibs(new MibObjectIndex(tables), List.copyOf(subtrees));
  }
}
