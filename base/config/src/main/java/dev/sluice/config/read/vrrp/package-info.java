/**
 * Reads VRRP instances, sync groups and gratuitous ARP groups.
 *
 * <p>{@code VrrpBlocks} and {@code VrrpInstanceKeywordTable} assemble the keyword tables, and the
 * parser fills a {@code VrrpInstanceBuilder} for each instance. In a cluster, {@code
 * ClusterInstanceDefaults} fills in unset values. {@code VrrpConfigResolver} and {@code
 * VrrpInstanceResolver} then validate the builders by keepalived's rules and build the model.
 * Finally, {@code VrrpLint} warns about settings that are probably wrong. All of this runs on the
 * loading thread.
 */
@NullMarked
package dev.sluice.config.read.vrrp;

import org.jspecify.annotations.NullMarked;
