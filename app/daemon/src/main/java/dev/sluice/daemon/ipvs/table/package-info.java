/**
 * Gives ipvsadm access to the table of the kernel's IPVS. {@link KernelIpvsRuleTable} lists and
 * changes that table, and {@code KernelIpvsRecordConverter} converts between ipvsadm's records and
 * the kernel's. {@link MissedServices} records what a command could add to neither table. Both the
 * daemon and the command line use this package.
 */
@NullMarked
package dev.sluice.daemon.ipvs.table;

import org.jspecify.annotations.NullMarked;
