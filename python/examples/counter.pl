#!/usr/bin/perl
# The counter of counter.py in Perl, with nothing but docs/model-protocol.md.
use strict;
use warnings;
use JSON::PP;

$| = 1;
my ($clients, $is_atomic);

sub describe {
    my ($request) = @_;
    $clients   = $request->{params}{clients} // 2;
    $is_atomic = $request->{params}{atomic};
    return {
        version => 1,
        model   => {
            title  => 'A counter that loses updates',
            params => [{ name => 'clients', default => 2, min => 1, max => 4 }, { name => 'atomic', default => JSON::PP::false }],
            roles  => [{ name => 'server' }, { name => 'client', count => $clients, symmetric => JSON::PP::true }],
            properties => [{ name => 'no-lost-update', kind => 'always', reads => ['number', 'added'] }],
        },
    };
}

sub start {
    my ($request) = @_;
    return { state => { number => 0 }, effects => [] } if $request->{node} == 0;
    return { state => { added => 0 }, effects => [['send', 0, { Read => {} }]] };
}

sub message {
    my ($request) = @_;
    my ($state, $kind, $fields) = ($request->{state}, %{ $request->{value} });
    my $reply;
    if ($kind eq 'Read') {
        $reply = { Number => { number => $state->{number} } };
    } elsif ($kind eq 'Number') {
        $reply = { Write => { number => $fields->{number} + 1 } };
    } elsif ($kind eq 'Write') {
        $state->{number} = $is_atomic ? $state->{number} + 1 : $fields->{number};
        $reply = { Written => {} };
    } else {
        $state->{added} = 1;
    }
    return { state => $state, effects => $reply ? [['send', $request->{from}, $reply]] : [] };
}

sub judge {
    my ($request) = @_;
    my ($server, @all) = map { $_->{fields} } @{ $request->{scene}{nodes} };
    my ($added, $number) = (scalar(grep { $_->{added} } @all), $server->{number} // 0);
    return { found => $number < $added ? "$added writes are acknowledged, and the number is $number" : undef };
}

my %ops = (describe => \&describe, start => \&start, message => \&message, judge => \&judge);
while (my $line = <STDIN>) {
    my $request = decode_json($line);
    my $op      = $ops{ $request->{op} };
    print encode_json($op ? $op->($request) : { error => "no `$request->{op}` here" }), "\n";
}
