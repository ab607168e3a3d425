/**
 * Emulates ipvsadm, the administration tool of LVS, with the same options, output and exit codes.
 * The commands work on the running sluice daemon, or on the kernel's IPVS if no daemon runs.
 *
 * <p>{@link IpvsadmCommand} is the entry point. {@link IpvsadmParser} parses the line into a {@link
 * ParsedIpvsadmCommand}, which is executed against an {@link IpvsAccess}. {@link
 * IpvsadmServiceListing}, {@link ConnectionListing} and {@link IpvsadmSaveFormatter} format the
 * output.
 */
@NullMarked
package dev.sluice.cli.ipvsadm;

import org.jspecify.annotations.NullMarked;
