@import io.ringdaemon.web.page.RingPage
@import java.util.List
@param List<RingPage.VoterRow> voters
<section aria-labelledby="voters-title">
<h2 id="voters-title">Voters</h2>
<p>A leader needs the votes of ${voters.size() / 2 + 1} of ${voters.size()}.</p>
<table class="short">
<thead><tr><th scope="col">Voter</th><th scope="col">Status</th></tr></thead>
<tbody>
@for(var voter : voters)
<tr class="${voter.style()}">
<th scope="row">@if(voter.node().isEmpty())<b class="id">${voter.address()}</b>@else<b class="id">${voter.node()}</b><span class="sub"><bdi>${voter.address()}</bdi></span>@endif</th>
<td class="status"><span class="health ${voter.style()}">${voter.status()}</span><span class="sub"><bdi>${voter.note()}</bdi></span></td>
</tr>
@endfor
</tbody>
</table>
</section>
