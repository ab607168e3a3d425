/**
 * The daemon's entry point to SNMP. {@link SnmpSubagent} connects the AgentX protocol in the
 * package {@code agentx} to the objects in the package {@code mib}. The daemon supplies its data
 * through the types in the package {@code subject}.
 */
@NullMarked
package dev.sluice.snmp;

import org.jspecify.annotations.NullMarked;
