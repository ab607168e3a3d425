/**
 * Holds the <em>manual</em> services, which an operator creates with ipvsadm and not in the
 * configuration file. {@link IpvsadmServiceTable} applies ipvsadm's changes with the same errors as
 * the kernel, and {@link IpvsadmRecordConverter} converts the rules to and from the data plane's
 * records.
 */
@NullMarked
package dev.sluice.director.manual;

import org.jspecify.annotations.NullMarked;
