/** The commands that make tokens and keys. */
@NullMarked
package dev.sluice.cli.security;

import org.jspecify.annotations.NullMarked;
