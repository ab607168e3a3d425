/**
 * The types that the daemon and the SNMP subagent exchange. The subagent reads and changes the
 * daemon's state through {@link SnmpDataSource}, and the daemon reports each {@link TrapEvent} to
 * the subagent.
 */
@NullMarked
package dev.sluice.snmp.subject;

import org.jspecify.annotations.NullMarked;
