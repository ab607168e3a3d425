/**
 * The configuration records that apply to the whole director. They describe {@code global_defs},
 * the top-level keywords, the HTTP API, the cluster's members and connection sync.
 */
@NullMarked
package dev.sluice.config.model.global;

import org.jspecify.annotations.NullMarked;
