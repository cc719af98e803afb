#!/usr/bin/env -S PERL_BADLANG=0 perl
# ps, lsof and sysctl of the simulated Mac. They know only options from the manuals of macOS, and print its formats.
# Linux's own need /proc, and its ps moves start times when the clock is set.
use strict;
my ($proc, $booted) = ('@PROC@', '@BOOTED@');
my $program = $0 =~ s{.*/}{}r;

sub refuse { print STDERR "$program: illegal option: @_\n"; exit 1 }
sub text { open(my $file, '<', "$proc/$_[0]") or return ''; local $/; return <$file> // '' }
sub pids { opendir(my $all, $proc); return sort { $a <=> $b } grep { /^\d+$/ } readdir $all }

if ($program eq 'sysctl') {
  "@ARGV" eq '-n kern.bootsessionuuid' or refuse(@ARGV);
  print uc text('sys/kernel/random/boot_id');
  exit 0;
}

my $found = 0;
if ($program eq 'lsof') {
  my $path = pop @ARGV;
  "@ARGV" eq '-w -F pa --' or refuse(@ARGV);
  for my $pid (pids()) {
    my @open = grep { readlink($_) eq $path } glob "$proc/$pid/fd/*";
    print "p$pid\n" if @open;
    for my $number (map { s{.*/}{}r } @open) {
      my ($flags) = text("$pid/fdinfo/$number") =~ /^flags:\s*(\d+)/m;
      print "f$number\na", (qw(r w u))[oct($flags) & 3], "\n";
      $found = 1;
    }
  }
  exit !$found;
}

my (@pids, @columns, $wide);
while (defined(my $option = shift @ARGV)) {
  if ($option eq '-A') { @pids = pids() }
  elsif ($option eq '-ww') { $wide = 1 }
  elsif ($option eq '-p') { push @pids, shift @ARGV }
  elsif ($option eq '-o' && shift(@ARGV) =~ /^(pid|ppid|pgid|state|lstart|command)=$/) { push @columns, $1 }
  else { refuse($option) }
}
for my $pid (@pids) {
  my @stat = split ' ', text("$pid/stat") =~ s/.*\) //sr or next;
  my %value = (
    pid => sprintf('%5d', $pid),
    ppid => sprintf('%5d', $stat[1]),
    pgid => sprintf('%5d', $stat[2]),
    state => sprintf('%-4s', $stat[0] . ($stat[3] == $pid ? 's' : '')),
    lstart => localtime($booted + int($stat[19] / 100)) . '    ',
    command => grep({ $_ eq 'command' } @columns) ? text("$pid/cmdline") =~ s/\0$//r =~ tr/\0\n/ ?/r : '',
  );
  my $line = join ' ', @value{@columns};
  print $wide ? $line : substr($line, 0, 79), "\n";
  $found = 1;
}
exit !$found;
