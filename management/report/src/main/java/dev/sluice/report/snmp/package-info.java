/** What SNMP shows of the daemon. */
@NullMarked
package dev.sluice.report.snmp;

import org.jspecify.annotations.NullMarked;
