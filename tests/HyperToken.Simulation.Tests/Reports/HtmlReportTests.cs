using System.Text.RegularExpressions;
using HyperToken.Simulation.Options;
using HyperToken.Simulation.Reports;
using HyperToken.Simulation.Tests.Support;

namespace HyperToken.Simulation.Tests.Reports;

public sealed class HtmlReportTests
{
    private static readonly SimulationOptions[] Runs = [new() { Peers = 100, Crash = 0.1 }, new() { Peers = 100, Crash = 0.5 }];

    [Fact]
    public void A_report_should_ask_its_question_and_need_no_other_file()
    {
        var page = new HtmlReport(Title: null, "hypertoken simulate --crash 0.1,0.5", "1.2.3")
            .Format(Runs, [Sample.Result(100), Sample.Result(100)], []);

        Assert.Contains("<h1>How do broadcasts fare among 100 peers (kademlia) when crash is 0.1 or 0.5?</h1>", page);
        Assert.Contains("With HyperToken 1.2.3", page);
        Assert.Contains("<pre>hypertoken simulate --crash 0.1,0.5</pre>", page);
        Assert.Equal(Enumerable.Repeat("data", 6), Regex.Matches(page, @"(?:src|href)=""(\w*)").Select(link => link.Groups[1].Value));
    }

    [Fact]
    public void Texts_of_a_scenario_should_stay_text_in_the_page_and_in_a_spreadsheet()
    {
        var result = Sample.Result(100) with { Case = "=1+<script>" };

        var page = new HtmlReport("<script>", "<script>", "1").Format(Runs, [result], ["<script>"]);

        Assert.DoesNotContain("<script>", page);
        Assert.Contains("Not all runs were finished", page);
        Assert.StartsWith("'=1+<script>,", ResultsCsv.Format([result]).Split('\n')[1]);
    }
}
