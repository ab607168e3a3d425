/**
 * Adapts the daemon to the {@code snmp} module, which implements the AgentX subagent and the MIBs.
 * {@link SnmpService} starts the subagent and sends the traps that {@link SnmpTrapMapper} derives
 * from journal events. {@link DaemonSnmpDataSource} supplies the contents of the tables, and
 * carries out SET requests.
 */
@NullMarked
package dev.sluice.report.snmp;

import org.jspecify.annotations.NullMarked;
