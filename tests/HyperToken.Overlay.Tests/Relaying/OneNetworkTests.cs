using System.Text.RegularExpressions;
using HyperToken.Overlay.Tests.Support;
using static HyperToken.Overlay.Tests.Relaying.RelayComponentTests;

namespace HyperToken.Overlay.Tests.Relaying;

/// <summary>The messages that a client receives do not depend on the number of relays.</summary>
public sealed partial class OneNetworkTests
{
    private static readonly TimeSpan Settled = TimeSpan.FromSeconds(4);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public void Clients_of_three_relays_are_sent_what_they_would_be_sent_by_one(ulong seed)
    {
        var one = new Scene(relays: 1);
        var three = new Scene(relays: 3);
        var random = new RandomSource(seed);
        for (var step = 0; step < 60; step++)
        {
            var (action, who, whom) = (random.Next(10), random.Next(8), random.Next(8));

            Assert.Equal(one.Do(action, who, whom), three.Do(action, who, whom));
        }
    }

    /// <summary>Eight people who connect, disconnect, talk, and create and enter rooms.</summary>
    private sealed partial class Scene
    {
        private readonly VirtualNetwork _network = VirtualNetwork.ForRelays();
        private readonly RelayMachine[] _relays;
        private readonly FakeClient?[] _people = new FakeClient?[8];
        private readonly Dictionary<string, string> _names = [];
        private string _room = "NONE-NONE";

        public Scene(int relays)
        {
            _relays = [.. Enumerable.Range(0, relays).Select(index => _network.Start((ulong)index))];
            _network.RunFor(Settled);
        }

        /// <summary>Performs one action.</summary>
        /// <returns>The messages that each person receives because of it, with names instead of ids.</returns>
        public string Do(int action, int who, int whom)
        {
            if (_people[who] is not { } person)
            {
                person = _relays[who % _relays.Length].Connect();
                _people[who] = person;
                _names[person.Id] = $"<{who}>";
            }
            else
            {
                Act(action, person, who, _people[whom]?.Id ?? "peer-nobody");
            }

            _network.RunFor(Settled);
            return string.Join('\n', _people.SelectMany((someone, index) =>
                (someone?.Take() ?? []).Select(message => $"{index}: {WithNames(message)}").Order()));
        }

        private void Act(int action, FakeClient person, int who, string target)
        {
            switch (action)
            {
                case 0:
                    person.Disconnect();
                    _people[who] = null;
                    break;
                case 1:
                    person.SendToRelay("""{"type":"room:create"}""");
                    _room = CodeIn(person.Received[^1]);
                    _names[_room] = "<room>";
                    break;
                case 2 or 3:
                    person.SendToRelay($$"""{"type":"room:join","roomCode":"{{_room}}"}""");
                    break;
                case 4:
                    person.SendToRelay("""{"type":"room:leave"}""");
                    break;
                case 5 or 6:
                    person.SendToRelay($$"""{"type":"p2p","targetPeerId":"{{target}}","payload":{} }""");
                    break;
                default:
                    person.SendToRelay("""{"type":"chat"}""");
                    break;
            }
        }

        private string WithNames(string message) => Named().Replace(message, match => _names.GetValueOrDefault(match.Value, match.Value));

        [GeneratedRegex("peer-[0-9a-z]{25}|[A-Z2-9]{4}-[A-Z2-9]{4}")]
        private static partial Regex Named();
    }
}
