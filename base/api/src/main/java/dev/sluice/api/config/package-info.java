/** The configuration of a running daemon: reload, apply, rollback and diff. */
@NullMarked
package dev.sluice.api.config;

import org.jspecify.annotations.NullMarked;
