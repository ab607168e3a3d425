/**
 * Reads the {@code cluster} block, which names the directors that share one file. {@code
 * ClusterBuilder} identifies the local director among them. After parsing, {@code ClusterBlock}
 * applies that director's defaults for VRRP, connection sync and its site.
 */
@NullMarked
package dev.sluice.config.read.cluster;

import org.jspecify.annotations.NullMarked;
